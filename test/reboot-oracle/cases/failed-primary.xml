<case name="failed-primary" nodes="2" quorum="two_node" parts="hana fencing sites fail_count">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1">
    <instance_attributes id="x32">
     <nvpair id="x33" name="site" value="a" />
    </instance_attributes>
   </node>
   <node id="2" uname="node2">
    <instance_attributes id="x34">
     <nvpair id="x35" name="site" value="b" />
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
    <meta_attributes id="x17">
     <nvpair id="x18" name="interleave" value="true" />
     <nvpair id="x19" name="promotable" value="true" />
     <nvpair id="x20" name="clone-max" value="2" />
    </meta_attributes>
    <primitive id="hana" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x11">
      <nvpair id="x12" name="primary" value="150" />
      <nvpair id="x13" name="replica" value="100" />
      <nvpair id="x14" name="bad" value="-INFINITY" />
      <nvpair id="x15" name="attribute" value="hana_ha1_roles" />
      <nvpair id="x16" name="lagging" value="node2" />
     </instance_attributes>
     <operations>
      <op id="x9" name="monitor" interval="10s" />
      <op id="x10" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="hana-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x22" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node1" class="stonith" type="fence_lab">
    <instance_attributes id="x25">
     <nvpair id="x26" name="pcmk_host_list" value="node1" />
    </instance_attributes>
    <operations>
     <op id="x24" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node2" class="stonith" type="fence_lab">
    <instance_attributes id="x29">
     <nvpair id="x30" name="pcmk_host_list" value="node2" />
    </instance_attributes>
    <operations>
     <op id="x28" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_order id="x21" first="topology-clone" then="hana-clone" kind="Optional" />
   <rsc_colocation id="x23" rsc="hana-ip" with-rsc="hana-clone" score="2000" with-rsc-role="Promoted" />
   <rsc_location id="x27" rsc="fence-node1" node="node1" score="-INFINITY" />
   <rsc_location id="x31" rsc="fence-node2" node="node2" score="-INFINITY" />
   <rsc_location id="x36" rsc="hana-ip">
    <rule id="x37" score="100" boolean-op="or">
     <expression id="x38" attribute="site" operation="eq" value="a" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1" />
    <nvpair id="x5" name="migration-threshold" value="3" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_attribute --lifetime reboot --node node1 --name 'fail-count-hana#monitor_10000' --update 3</step>
</case>
