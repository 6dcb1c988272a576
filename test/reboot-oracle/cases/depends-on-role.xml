<case name="depends-on-role" nodes="3" quorum="majority">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="false" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
   <node id="3" uname="node3" />
  </nodes>
  <resources>
   <clone id="db-clone">
    <meta_attributes id="x11">
     <nvpair id="x12" name="interleave" value="true" />
     <nvpair id="x13" name="promotable" value="true" />
    </meta_attributes>
    <primitive id="db" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x7">
      <nvpair id="x8" name="primary" value="150" />
      <nvpair id="x9" name="replica" value="100" />
      <nvpair id="x10" name="bad" value="-INFINITY" />
     </instance_attributes>
     <operations>
      <op id="x5" name="monitor" interval="10s" />
      <op id="x6" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="read-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x18" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="reports" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x21" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="unrelated" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x23" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x14" rsc="db-clone" node="node1" score="10" />
   <rsc_location id="x15" rsc="db-clone">
    <rule id="x16" score="-INFINITY" boolean-op="or" role="Promoted">
     <expression id="x17" attribute="#uname" operation="eq" value="node3" />
    </rule>
   </rsc_location>
   <rsc_colocation id="x19" rsc="read-ip" with-rsc="db-clone" score="2000" with-rsc-role="Unpromoted" />
   <rsc_location id="x20" rsc="read-ip" node="node3" score="10" />
   <rsc_colocation id="x22" rsc="reports" with-rsc="read-ip" score="INFINITY" />
   <rsc_location id="x24" rsc="unrelated" node="node3" score="10" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
