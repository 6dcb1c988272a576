<case name="unique-fence-device" nodes="3" quorum="majority">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
   <node id="3" uname="node3" />
  </nodes>
  <resources>
   <clone id="fence-clone">
    <meta_attributes id="x6">
     <nvpair id="x7" name="interleave" value="true" />
     <nvpair id="x8" name="globally-unique" value="true" />
     <nvpair id="x9" name="clone-max" value="3" />
     <nvpair id="x10" name="clone-node-max" value="1" />
    </meta_attributes>
    <primitive id="fence" class="stonith" type="fence_lab">
     <instance_attributes id="x11">
      <nvpair id="x12" name="pcmk_host_list" value="node1 node2 node3" />
     </instance_attributes>
     <operations>
      <op id="x5" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <primitive id="web" class="ocf" provider="lab" type="Service" />
  </resources>
  <constraints />
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
