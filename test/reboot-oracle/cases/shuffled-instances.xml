<case name="shuffled-instances" nodes="3" quorum="majority">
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
  </nodes>
  <resources>
   <clone id="galera-clone">
    <meta_attributes id="x11">
     <nvpair id="x12" name="interleave" value="true" />
     <nvpair id="x13" name="promotable" value="true" />
     <nvpair id="x14" name="promoted-max" value="3" />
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
      <op id="x16" name="monitor" interval="10s" />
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
   <group id="front">
    <primitive id="front-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x26" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="tomcat" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x27" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <group id="back">
    <primitive id="back-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x28" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="oracle" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x29" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x33" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x20" rsc="proxy-ip" with-rsc="haproxy-clone" score="INFINITY" />
   <rsc_order id="x21" first="proxy-ip" then="haproxy-clone" kind="Optional" />
   <rsc_order id="x25" first="galera-clone" then="api-clone" first-action="promote" then-action="start" require-all="false" />
   <rsc_order id="x30" first="back" then="front" />
   <rsc_location id="x31" rsc="galera-clone" node="node2" score="100" />
   <rsc_location id="x32" rsc="api-clone" node="node2" score="INFINITY" />
   <rsc_location id="x34" rsc="backup" node="node1" score="-INFINITY" />
   <rsc_location id="x35" rsc="backup" node="node2" score="-INFINITY" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="migration-threshold" value="3" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_attribute --lifetime reboot --node node2 --name 'fail-count-api#monitor_10000' --update 3</step>
 <step>crm_resource --resource backup --meta --set-parameter target-role --parameter-value Stopped --force</step>
</case>
