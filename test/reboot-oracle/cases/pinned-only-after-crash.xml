<case name="pinned-only-after-crash" nodes="2" quorum="qdevice">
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
   <clone id="galera-clone">
    <meta_attributes id="x11">
     <nvpair id="x12" name="interleave" value="true" />
     <nvpair id="x13" name="promotable" value="true" />
     <nvpair id="x14" name="promoted-max" value="2" />
     <nvpair id="x15" name="ordered" value="true" />
    </meta_attributes>
    <primitive id="galera" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x7">
      <nvpair id="x8" name="primary" value="100" />
      <nvpair id="x9" name="replica" value="100" />
      <nvpair id="x10" name="bad" value="0" />
     </instance_attributes>
     <operations>
      <op id="x5" name="monitor" interval="10s" />
      <op id="x6" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <clone id="haproxy-clone">
    <meta_attributes id="x17">
     <nvpair id="x18" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="haproxy" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x16" name="monitor" interval="10s" on-fail="standby" />
     </operations>
    </primitive>
   </clone>
   <primitive id="proxy-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x19" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <clone id="api-clone">
    <meta_attributes id="x23">
     <nvpair id="x24" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="api" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x22" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <primitive id="fence" class="stonith" type="fence_lab_sbd">
    <instance_attributes id="x27">
     <nvpair id="x28" name="pcmk_host_check" value="none" />
    </instance_attributes>
    <operations>
     <op id="x26" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x29" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x20" rsc="proxy-ip" with-rsc="haproxy-clone" score="INFINITY" />
   <rsc_order id="x21" first="proxy-ip" then="haproxy-clone" kind="Optional" />
   <rsc_order id="x25" first="galera-clone" then="api-clone" first-action="promote" then-action="start" require-all="false" />
   <rsc_location id="x30" rsc="backup" node="node1" score="-INFINITY" />
   <rsc_order id="x31" first="backup" then="galera-clone" kind="Mandatory" />
   <rsc_location id="x36" rsc="proxy-ip">
    <rule id="x37" score="100" boolean-op="or">
     <expression id="x38" attribute="site" operation="eq" value="a" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_resource --resource galera-clone --meta --set-parameter maintenance --parameter-value true --force</step>
</case>
