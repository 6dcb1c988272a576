<case name="fence-device-disabled" nodes="2" quorum="two_node">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <primitive id="vip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x3" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node1" class="stonith" type="fence_lab">
    <instance_attributes id="x6">
     <nvpair id="x7" name="pcmk_host_list" value="node1" />
    </instance_attributes>
    <operations>
     <op id="x5" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node2" class="stonith" type="fence_lab">
    <instance_attributes id="x10">
     <nvpair id="x11" name="pcmk_host_list" value="node2" />
    </instance_attributes>
    <operations>
     <op id="x9" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x4" rsc="vip" node="node1" score="100" />
   <rsc_location id="x8" rsc="fence-node1" node="node1" score="-INFINITY" />
   <rsc_location id="x12" rsc="fence-node2" node="node2" score="-INFINITY" />
  </constraints>
  <rsc_defaults />
 </configuration>
 <step>crm_resource --resource fence-node1 --meta --set-parameter target-role --parameter-value Stopped</step>
</case>
