<case name="address-follows-replica" nodes="2" quorum="two_node" parts="hana fencing preference pinned sites">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1">
    <instance_attributes id="x38">
     <nvpair id="x39" name="site" value="a" />
    </instance_attributes>
   </node>
   <node id="2" uname="node2">
    <instance_attributes id="x40">
     <nvpair id="x41" name="site" value="b" />
    </instance_attributes>
   </node>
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
     <op id="x21" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="read-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x23" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node1" class="stonith" type="fence_lab">
    <instance_attributes id="x26">
     <nvpair id="x27" name="pcmk_host_list" value="node1" />
    </instance_attributes>
    <operations>
     <op id="x25" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node2" class="stonith" type="fence_lab">
    <instance_attributes id="x30">
     <nvpair id="x31" name="pcmk_host_list" value="node2" />
    </instance_attributes>
    <operations>
     <op id="x29" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x35" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_order id="x20" first="topology-clone" then="hana-clone" kind="Optional" />
   <rsc_colocation id="x22" rsc="hana-ip" with-rsc="hana-clone" score="2000" with-rsc-role="Promoted" />
   <rsc_colocation id="x24" rsc="read-ip" with-rsc="hana-clone" score="2000" with-rsc-role="Unpromoted" />
   <rsc_location id="x28" rsc="fence-node1" node="node1" score="-INFINITY" />
   <rsc_location id="x32" rsc="fence-node2" node="node2" score="-INFINITY" />
   <rsc_location id="x33" rsc="hana-ip" node="node2" score="100" />
   <rsc_location id="x34" rsc="hana-clone" node="node2" score="100" />
   <rsc_location id="x36" rsc="backup" node="node2" score="-INFINITY" />
   <rsc_order id="x37" first="backup" then="hana-clone" kind="Optional" />
   <rsc_location id="x42" rsc="hana-ip">
    <rule id="x43" score="100" boolean-op="or">
     <expression id="x44" attribute="site" operation="eq" value="a" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="100" />
    <nvpair id="x5" name="migration-threshold" value="5000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
