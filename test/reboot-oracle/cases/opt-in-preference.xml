<case name="opt-in-preference" nodes="2" quorum="two_node" parts="drbd hana fencing opt_in">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
    <nvpair id="x55" name="symmetric-cluster" value="false" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <clone id="drbd-clone">
    <meta_attributes id="x13">
     <nvpair id="x14" name="interleave" value="true" />
     <nvpair id="x15" name="promotable" value="true" />
     <nvpair id="x16" name="clone-max" value="2" />
     <nvpair id="x17" name="notify" value="true" />
    </meta_attributes>
    <primitive id="drbd" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x8">
      <nvpair id="x9" name="primary" value="10000" />
      <nvpair id="x10" name="replica" value="10000" />
      <nvpair id="x11" name="bad" value="-INFINITY" />
      <nvpair id="x12" name="lagging" value="node2" />
     </instance_attributes>
     <operations>
      <op id="x6" name="monitor" interval="10s" />
      <op id="x7" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <group id="mysql">
    <primitive id="mysql-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x18" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="mysql-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x19" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="mysqld" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x20" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <clone id="topology-clone">
    <meta_attributes id="x24">
     <nvpair id="x25" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="topology" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x23" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <clone id="hana-clone">
    <meta_attributes id="x33">
     <nvpair id="x34" name="interleave" value="true" />
     <nvpair id="x35" name="promotable" value="true" />
     <nvpair id="x36" name="clone-max" value="2" />
    </meta_attributes>
    <primitive id="hana" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x28">
      <nvpair id="x29" name="primary" value="150" />
      <nvpair id="x30" name="replica" value="100" />
      <nvpair id="x31" name="bad" value="-INFINITY" />
      <nvpair id="x32" name="attribute" value="hana_ha1_roles" />
     </instance_attributes>
     <operations>
      <op id="x26" name="monitor" interval="10s" />
      <op id="x27" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="hana-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x38" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="read-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x40" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node1" class="stonith" type="fence_lab">
    <instance_attributes id="x48">
     <nvpair id="x49" name="pcmk_host_list" value="node1" />
    </instance_attributes>
    <operations>
     <op id="x47" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node2" class="stonith" type="fence_lab">
    <instance_attributes id="x52">
     <nvpair id="x53" name="pcmk_host_list" value="node2" />
    </instance_attributes>
    <operations>
     <op id="x51" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x21" rsc="mysql" with-rsc="drbd-clone" score="INFINITY" with-rsc-role="Promoted" />
   <rsc_order id="x22" first="drbd-clone" then="mysql" first-action="promote" then-action="start" />
   <rsc_order id="x37" first="topology-clone" then="hana-clone" kind="Optional" />
   <rsc_colocation id="x39" rsc="hana-ip" with-rsc="hana-clone" score="2000" with-rsc-role="Promoted" />
   <rsc_location id="x41" rsc="read-ip">
    <rule id="x42" score="INFINITY" boolean-op="or">
     <expression id="x43" attribute="hana_ha1_roles" operation="eq" value="replica" />
    </rule>
   </rsc_location>
   <rsc_location id="x44" rsc="read-ip">
    <rule id="x45" score="2000" boolean-op="or">
     <expression id="x46" attribute="hana_ha1_roles" operation="eq" value="primary" />
    </rule>
   </rsc_location>
   <rsc_location id="x50" rsc="fence-node1" node="node1" score="-INFINITY" />
   <rsc_location id="x54" rsc="fence-node2" node="node2" score="-INFINITY" />
   <rsc_location id="x56" rsc="drbd-clone" node="node1" score="100" />
   <rsc_location id="x57" rsc="drbd-clone" node="node2" score="100" />
   <rsc_location id="x58" rsc="mysql" node="node2" score="0" />
   <rsc_location id="x59" rsc="mysql" node="node1" score="100" />
   <rsc_location id="x60" rsc="topology-clone" node="node1" score="100" />
   <rsc_location id="x61" rsc="topology-clone" node="node2" score="100" />
   <rsc_location id="x62" rsc="hana-clone" node="node1" score="100" />
   <rsc_location id="x63" rsc="hana-clone" node="node2" score="0" />
   <rsc_location id="x64" rsc="hana-ip" node="node1" score="0" />
   <rsc_location id="x65" rsc="hana-ip" node="node2" score="100" />
   <rsc_location id="x66" rsc="read-ip" node="node1" score="100" />
   <rsc_location id="x67" rsc="read-ip" node="node2" score="0" />
   <rsc_location id="x68" rsc="fence-node1" node="node1" score="100" />
   <rsc_location id="x69" rsc="fence-node1" node="node2" score="0" />
   <rsc_location id="x70" rsc="fence-node2" node="node1" score="0" />
   <rsc_location id="x71" rsc="fence-node2" node="node2" score="0" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="INFINITY" />
    <nvpair id="x5" name="migration-threshold" value="3" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
