<case name="two-successors" nodes="4" quorum="majority">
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
   <node id="4" uname="node4" />
  </nodes>
  <resources>
   <clone id="topology-clone">
    <meta_attributes id="x7">
     <nvpair id="x8" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="topology" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x6" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <clone id="hana-clone">
    <meta_attributes id="x16">
     <nvpair id="x17" name="interleave" value="true" />
     <nvpair id="x18" name="promotable" value="true" />
     <nvpair id="x19" name="clone-max" value="2" />
    </meta_attributes>
    <primitive id="hana" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x11">
      <nvpair id="x12" name="primary" value="150" />
      <nvpair id="x13" name="replica" value="100" />
      <nvpair id="x14" name="bad" value="-INFINITY" />
      <nvpair id="x15" name="attribute" value="hana_ha1_roles" />
     </instance_attributes>
     <operations>
      <op id="x9" name="monitor" interval="10s" />
      <op id="x10" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="hana-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x25" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="read-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x27" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <group id="g-ascs">
    <meta_attributes id="x40">
     <nvpair id="x41" name="resource-stickiness" value="3000" />
    </meta_attributes>
    <primitive id="ascs-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x38" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ascs-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x39" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ascs" class="ocf" provider="lab" type="Service">
     <meta_attributes id="x35">
      <nvpair id="x36" name="resource-stickiness" value="5000" />
     </meta_attributes>
     <operations>
      <op id="x34" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <group id="g-ers">
    <primitive id="ers-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x42" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ers-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x43" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ers" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x37" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x46" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x20" rsc="hana-clone" node="node3" score="-INFINITY" />
   <rsc_location id="x21" rsc="hana-clone" node="node4" score="-INFINITY" />
   <rsc_location id="x22" rsc="topology-clone" node="node3" score="-INFINITY" />
   <rsc_location id="x23" rsc="topology-clone" node="node4" score="-INFINITY" />
   <rsc_order id="x24" first="topology-clone" then="hana-clone" kind="Optional" />
   <rsc_colocation id="x26" rsc="hana-ip" with-rsc="hana-clone" score="2000" with-rsc-role="Promoted" />
   <rsc_location id="x28" rsc="read-ip">
    <rule id="x29" score="INFINITY" boolean-op="or">
     <expression id="x30" attribute="hana_ha1_roles" operation="eq" value="replica" />
    </rule>
   </rsc_location>
   <rsc_location id="x31" rsc="read-ip">
    <rule id="x32" score="2000" boolean-op="or">
     <expression id="x33" attribute="hana_ha1_roles" operation="eq" value="primary" />
    </rule>
   </rsc_location>
   <rsc_colocation id="x44" rsc="g-ers" with-rsc="g-ascs" score="-5000" />
   <rsc_order id="x45" first="ascs" then="ers" first-action="start" then-action="stop" kind="Optional" symmetrical="false" />
   <rsc_location id="x47" rsc="backup" node="node1" score="-INFINITY" />
   <rsc_location id="x48" rsc="backup" node="node3" score="-INFINITY" />
   <rsc_location id="x49" rsc="backup" node="node4" score="-INFINITY" />
   <rsc_location id="x50" rsc-pattern=".*" node="node4" score="-INFINITY" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="100" />
    <nvpair id="x5" name="migration-threshold" value="5000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
