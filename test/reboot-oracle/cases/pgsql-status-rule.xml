<case name="pgsql-status-rule" nodes="2" quorum="two_node">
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
   <clone id="pg-clone">
    <meta_attributes id="x11">
     <nvpair id="x12" name="interleave" value="true" />
     <nvpair id="x13" name="promotable" value="true" />
    </meta_attributes>
    <primitive id="pg" class="ocf" provider="lab" type="pgsql">
     <instance_attributes id="x7">
      <nvpair id="x8" name="primary" value="1000" />
      <nvpair id="x9" name="replica" value="100" />
      <nvpair id="x10" name="bad" value="-INFINITY" />
     </instance_attributes>
     <operations>
      <op id="x5" name="monitor" interval="10s" />
      <op id="x6" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="standby-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x15" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x14" rsc="pg-clone" node="node1" score="10" />
   <rsc_location id="x16" rsc="standby-ip">
    <rule id="x17" score="-INFINITY" boolean-op="or">
     <expression id="x18" attribute="pg-data-status" operation="ne" value="STREAMING|SYNC" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
