<case name="restarts-until-promotion" nodes="3" quorum="majority" parts="galera web fencing preference opt_in unmanaged">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
    <nvpair id="x42" name="symmetric-cluster" value="false" />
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
   <group id="web">
    <primitive id="web-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x26" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="apache" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x27" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <primitive id="fence-node1" class="stonith" type="fence_lab">
    <instance_attributes id="x29">
     <nvpair id="x30" name="pcmk_host_list" value="node1" />
    </instance_attributes>
    <operations>
     <op id="x28" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node2" class="stonith" type="fence_lab">
    <instance_attributes id="x33">
     <nvpair id="x34" name="pcmk_host_list" value="node2" />
    </instance_attributes>
    <operations>
     <op id="x32" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence-node3" class="stonith" type="fence_lab">
    <instance_attributes id="x37">
     <nvpair id="x38" name="pcmk_host_list" value="node3" />
    </instance_attributes>
    <operations>
     <op id="x36" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x20" rsc="proxy-ip" with-rsc="haproxy-clone" score="INFINITY" />
   <rsc_order id="x21" first="proxy-ip" then="haproxy-clone" kind="Optional" />
   <rsc_order id="x25" first="galera-clone" then="api-clone" first-action="promote" then-action="start" />
   <rsc_location id="x31" rsc="fence-node1" node="node1" score="-INFINITY" />
   <rsc_location id="x35" rsc="fence-node2" node="node2" score="-INFINITY" />
   <rsc_location id="x39" rsc="fence-node3" node="node3" score="-INFINITY" />
   <rsc_location id="x40" rsc="api-clone" node="node1" score="INFINITY" />
   <rsc_location id="x41" rsc="proxy-ip" node="node1" score="50" />
   <rsc_location id="x43" rsc="galera-clone" node="node1" score="0" />
   <rsc_location id="x44" rsc="galera-clone" node="node2" score="0" />
   <rsc_location id="x45" rsc="galera-clone" node="node3" score="100" />
   <rsc_location id="x46" rsc="haproxy-clone" node="node1" score="0" />
   <rsc_location id="x47" rsc="haproxy-clone" node="node2" score="100" />
   <rsc_location id="x48" rsc="haproxy-clone" node="node3" score="0" />
   <rsc_location id="x49" rsc="proxy-ip" node="node3" score="100" />
   <rsc_location id="x50" rsc="proxy-ip" node="node1" score="0" />
   <rsc_location id="x51" rsc="api-clone" node="node1" score="0" />
   <rsc_location id="x52" rsc="api-clone" node="node2" score="100" />
   <rsc_location id="x53" rsc="api-clone" node="node3" score="0" />
   <rsc_location id="x54" rsc="web" node="node3" score="100" />
   <rsc_location id="x55" rsc="web" node="node2" score="100" />
   <rsc_location id="x56" rsc="fence-node1" node="node1" score="0" />
   <rsc_location id="x57" rsc="fence-node1" node="node2" score="0" />
   <rsc_location id="x58" rsc="fence-node1" node="node3" score="100" />
   <rsc_location id="x59" rsc="fence-node2" node="node1" score="0" />
   <rsc_location id="x60" rsc="fence-node2" node="node2" score="0" />
   <rsc_location id="x61" rsc="fence-node2" node="node3" score="0" />
   <rsc_location id="x62" rsc="fence-node3" node="node1" score="100" />
   <rsc_location id="x63" rsc="fence-node3" node="node2" score="0" />
   <rsc_location id="x64" rsc="fence-node3" node="node3" score="0" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_resource --resource apache --meta --set-parameter maintenance --parameter-value true --force</step>
</case>
