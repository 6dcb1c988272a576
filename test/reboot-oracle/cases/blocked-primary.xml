<case name="blocked-primary" nodes="2" quorum="two_node">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="false" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <clone id="db-clone">
    <meta_attributes id="x10">
     <nvpair id="x11" name="interleave" value="true" />
     <nvpair id="x12" name="promotable" value="true" />
    </meta_attributes>
    <primitive id="db" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x5">
      <nvpair id="x6" name="primary" value="1001" />
      <nvpair id="x7" name="replica" value="1000" />
     </instance_attributes>
     <operations>
      <op id="x3" name="monitor" interval="10s" on-fail="block" />
      <op id="x4" name="monitor" interval="9s" role="Promoted" on-fail="block" />
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints />
  <rsc_defaults />
 </configuration>
 <fail resource="db" />
</case>
