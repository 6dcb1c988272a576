<case name="ignores-quorum" nodes="2" quorum="majority">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
    <nvpair id="x3" name="no-quorum-policy" value="ignore" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <primitive id="fence" class="stonith" type="fence_lab">
    <instance_attributes id="x5">
     <nvpair id="x6" name="pcmk_host_list" value="node1 node2" />
    </instance_attributes>
    <operations>
     <op id="x4" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <group id="web">
    <primitive id="web-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x7" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="apache" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x8" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
  </resources>
  <constraints>
   <rsc_location id="x9" rsc="web" node="node1" score="100" />
  </constraints>
  <rsc_defaults />
 </configuration>
</case>
