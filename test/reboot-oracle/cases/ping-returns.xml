<case name="ping-returns" nodes="3" quorum="majority" parts="ensa fencing ping pinned on_fail opt_in fail_count">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
    <nvpair id="x34" name="symmetric-cluster" value="false" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
   <node id="3" uname="node3" />
  </nodes>
  <resources>
   <group id="g-ascs">
    <meta_attributes id="x12">
     <nvpair id="x13" name="resource-stickiness" value="3000" />
    </meta_attributes>
    <primitive id="ascs-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x10" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ascs-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x11" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ascs" class="ocf" provider="lab" type="Service">
     <meta_attributes id="x7">
      <nvpair id="x8" name="resource-stickiness" value="5000" />
     </meta_attributes>
     <operations>
      <op id="x6" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <group id="g-ers">
    <primitive id="ers-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x14" name="monitor" interval="10s" on-fail="ignore" />
     </operations>
    </primitive>
    <primitive id="ers-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x15" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="ers" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x9" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <primitive id="fence" class="stonith" type="fence_lab">
    <instance_attributes id="x19">
     <nvpair id="x20" name="pcmk_host_list" value="node1 node2 node3" />
    </instance_attributes>
    <operations>
     <op id="x18" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <clone id="ping-clone">
    <meta_attributes id="x25">
     <nvpair id="x26" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="ping" class="ocf" provider="lab" type="Measure">
     <instance_attributes id="x22">
      <nvpair id="x23" name="attribute" value="pingd" />
      <nvpair id="x24" name="deaf" value="node1" />
     </instance_attributes>
     <operations>
      <op id="x21" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x31" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x16" rsc="g-ers" with-rsc="g-ascs" score="-5000" />
   <rsc_order id="x17" first="ascs" then="ers" first-action="start" then-action="stop" kind="Optional" symmetrical="false" />
   <rsc_location id="x27" rsc="g-ers">
    <rule id="x28" score="-INFINITY" boolean-op="or">
     <expression id="x29" attribute="pingd" operation="not_defined" />
     <expression id="x30" attribute="pingd" operation="lt" value="1" />
    </rule>
   </rsc_location>
   <rsc_location id="x32" rsc="backup" node="node2" score="-INFINITY" />
   <rsc_location id="x33" rsc="backup" node="node3" score="-INFINITY" />
   <rsc_location id="x35" rsc="g-ascs" node="node3" score="100" />
   <rsc_location id="x36" rsc="g-ascs" node="node1" score="100" />
   <rsc_location id="x37" rsc="g-ers" node="node2" score="100" />
   <rsc_location id="x38" rsc="g-ers" node="node3" score="0" />
   <rsc_location id="x39" rsc="fence" node="node1" score="100" />
   <rsc_location id="x40" rsc="fence" node="node2" score="0" />
   <rsc_location id="x41" rsc="fence" node="node3" score="100" />
   <rsc_location id="x42" rsc="ping-clone" node="node1" score="0" />
   <rsc_location id="x43" rsc="ping-clone" node="node2" score="100" />
   <rsc_location id="x44" rsc="ping-clone" node="node3" score="100" />
   <rsc_location id="x45" rsc="backup" node="node1" score="100" />
   <rsc_location id="x46" rsc="backup" node="node2" score="100" />
   <rsc_location id="x47" rsc="backup" node="node3" score="0" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1" />
    <nvpair id="x5" name="migration-threshold" value="1" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <fail resource="ers-fs" />
 <step>crm_attribute --lifetime reboot --node node2 --name 'fail-count-ping#monitor_10000' --update 1</step>
</case>
