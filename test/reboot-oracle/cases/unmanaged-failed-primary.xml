<case name="unmanaged-failed-primary" nodes="4" quorum="majority">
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
      <nvpair id="x16" name="lagging" value="node4" />
     </instance_attributes>
     <operations>
      <op id="x9" name="monitor" interval="10s" on-fail="ignore" />
      <op id="x10" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="hana-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x26" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence" class="stonith" type="fence_lab_sbd">
    <instance_attributes id="x29">
     <nvpair id="x30" name="pcmk_host_check" value="none" />
    </instance_attributes>
    <operations>
     <op id="x28" name="monitor" interval="10s" />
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
   <rsc_location id="x31" rsc="hana-ip" node="node1" score="50" />
   <rsc_location id="x32" rsc="hana-clone" node="node2" score="100" />
   <rsc_location id="x33" rsc-pattern=".*" node="node4" score="-INFINITY" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="100" />
    <nvpair id="x5" name="migration-threshold" value="5000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <fail resource="hana" />
 <step>crm_resource --resource hana-clone --meta --set-parameter is-managed --parameter-value false --force</step>
 <fail resource="hana" />
</case>
