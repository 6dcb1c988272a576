<case name="promotion-returns" nodes="2" quorum="two_node" parts="paf ensa fencing preference ticket">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <clone id="paf-clone">
    <meta_attributes id="x11">
     <nvpair id="x12" name="interleave" value="true" />
     <nvpair id="x13" name="promotable" value="true" />
     <nvpair id="x14" name="notify" value="true" />
    </meta_attributes>
    <primitive id="paf" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x7">
      <nvpair id="x8" name="primary" value="1001" />
      <nvpair id="x9" name="replica" value="1000" />
      <nvpair id="x10" name="bad" value="-1000" />
     </instance_attributes>
     <operations>
      <op id="x5" name="monitor" interval="10s" />
      <op id="x6" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="paf-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x15" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="paf-read-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x19" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <group id="g-ascs">
    <meta_attributes id="x29">
     <nvpair id="x30" name="resource-stickiness" value="3000" />
    </meta_attributes>
    <primitive id="ascs-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x27" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ascs-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x28" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ascs" class="ocf" provider="lab" type="Service">
     <meta_attributes id="x22">
      <nvpair id="x23" name="resource-stickiness" value="5000" />
      <nvpair id="x35" name="migration-threshold" value="1" />
     </meta_attributes>
     <operations>
      <op id="x21" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <group id="g-ers">
    <primitive id="ers-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x31" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ers-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x32" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ers" class="ocf" provider="lab" type="Measure">
     <instance_attributes id="x25">
      <nvpair id="x26" name="attribute" value="runs_ers_HA1" />
     </instance_attributes>
     <operations>
      <op id="x24" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <primitive id="fence" class="stonith" type="fence_lab_sbd">
    <instance_attributes id="x40">
     <nvpair id="x41" name="pcmk_host_check" value="none" />
    </instance_attributes>
    <operations>
     <op id="x39" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x16" rsc="paf-ip" with-rsc="paf-clone" score="INFINITY" with-rsc-role="Promoted" />
   <rsc_order id="x17" first="paf-clone" then="paf-ip" first-action="promote" then-action="start" symmetrical="false" />
   <rsc_order id="x18" first="paf-clone" then="paf-ip" first-action="demote" then-action="stop" symmetrical="false" />
   <rsc_colocation id="x20" rsc="paf-read-ip" with-rsc="paf-clone" score="100" with-rsc-role="Unpromoted" />
   <rsc_colocation id="x33" rsc="g-ers" with-rsc="g-ascs" score="-5000" />
   <rsc_order id="x34" first="ascs" then="ers" first-action="start" then-action="stop" kind="Optional" symmetrical="false" />
   <rsc_location id="x36" rsc="ascs">
    <rule id="x37" score="2000" boolean-op="or">
     <expression id="x38" attribute="runs_ers_HA1" operation="eq" value="1" />
    </rule>
   </rsc_location>
   <rsc_location id="x42" rsc="paf-clone" node="node2" score="100" />
   <rsc_location id="x43" rsc="g-ers" node="node2" score="100" />
   <rsc_ticket id="x44" rsc="paf-ip" ticket="site" loss-policy="stop" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_ticket --ticket site --grant --force</step>
 <step>crm_ticket --ticket site --revoke --force</step>
</case>
