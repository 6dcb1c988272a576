<case name="degraded-in-maintenance" nodes="4" quorum="majority">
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
   <bundle id="rabbitmq-bundle">
    <podman image="rabbitmq" replicas="4" />
    <network control-port="3122" />
    <primitive id="rabbitmq" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x6" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </bundle>
   <clone id="topology-clone">
    <meta_attributes id="x8">
     <nvpair id="x9" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="topology" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x7" name="monitor" interval="10s" />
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
     <instance_attributes id="x12">
      <nvpair id="x13" name="primary" value="150" />
      <nvpair id="x14" name="replica" value="100" />
      <nvpair id="x15" name="bad" value="-INFINITY" />
      <nvpair id="x16" name="attribute" value="hana_ha1_roles" />
     </instance_attributes>
     <operations>
      <op id="x10" name="monitor" interval="10s" />
      <op id="x11" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="hana-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x26" name="monitor" interval="10s" on-fail="standby" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x21" rsc="hana-clone" node="node3" score="-INFINITY" />
   <rsc_location id="x22" rsc="hana-clone" node="node4" score="-INFINITY" />
   <rsc_location id="x23" rsc="topology-clone" node="node3" score="-INFINITY" />
   <rsc_location id="x24" rsc="topology-clone" node="node4" score="-INFINITY" />
   <rsc_order id="x25" first="topology-clone" then="hana-clone" kind="Optional" />
   <rsc_colocation id="x27" rsc="hana-ip" with-rsc="hana-clone" score="2000" with-rsc-role="Promoted" />
   <rsc_location id="x28" rsc="hana-clone" node="node2" score="1000" />
   <rsc_location id="x29" rsc="hana-ip" node="node4" score="100" />
   <rsc_location id="x30" rsc="hana-ip" node="node2" score="-INFINITY" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
    <nvpair id="x5" name="migration-threshold" value="1" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <fail resource="hana-ip" />
 <step>crm_attribute --name maintenance-mode --update true</step>
</case>
