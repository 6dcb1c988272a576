<case name="replicas-depend-on-pinned" nodes="2" quorum="qdevice">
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
   <primitive id="fence-node1" class="stonith" type="fence_lab">
    <instance_attributes id="x22">
     <nvpair id="x23" name="pcmk_host_list" value="node1" />
    </instance_attributes>
    <operations>
     <op id="x21" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node2" class="stonith" type="fence_lab">
    <instance_attributes id="x26">
     <nvpair id="x27" name="pcmk_host_list" value="node2" />
    </instance_attributes>
    <operations>
     <op id="x25" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <clone id="ping-clone">
    <meta_attributes id="x34">
     <nvpair id="x35" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="ping" class="ocf" provider="lab" type="Measure">
     <instance_attributes id="x32">
      <nvpair id="x33" name="attribute" value="pingd" />
     </instance_attributes>
     <operations>
      <op id="x31" name="monitor" interval="10s" on-fail="stop" />
     </operations>
    </primitive>
   </clone>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x40" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x16" rsc="paf-ip" with-rsc="paf-clone" score="INFINITY" with-rsc-role="Promoted" />
   <rsc_order id="x17" first="paf-clone" then="paf-ip" first-action="promote" then-action="start" symmetrical="false" />
   <rsc_order id="x18" first="paf-clone" then="paf-ip" first-action="demote" then-action="stop" symmetrical="false" />
   <rsc_colocation id="x20" rsc="paf-read-ip" with-rsc="paf-clone" score="INFINITY" with-rsc-role="Unpromoted" />
   <rsc_location id="x24" rsc="fence-node1" node="node1" score="-INFINITY" />
   <rsc_location id="x28" rsc="fence-node2" node="node2" score="-INFINITY" />
   <rsc_location id="x29" rsc="paf-ip" node="node2" score="50" />
   <rsc_location id="x30" rsc="paf-clone" node="node1" score="INFINITY" />
   <rsc_location id="x36" rsc="paf-clone">
    <rule id="x37" score="-INFINITY" boolean-op="or" role="Promoted">
     <expression id="x38" attribute="pingd" operation="not_defined" />
     <expression id="x39" attribute="pingd" operation="lt" value="1" />
    </rule>
   </rsc_location>
   <rsc_location id="x41" rsc="backup" node="node2" score="-INFINITY" />
   <rsc_order id="x42" first="backup" then="paf-clone" kind="Mandatory" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <fail resource="ping" />
 <step>crm_attribute --lifetime reboot --node node1 --name 'fail-count-paf-read-ip#start_0' --update INFINITY</step>
</case>
