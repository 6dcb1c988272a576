<case name="failed-replica-returns" nodes="2" quorum="two_node" parts="nfs drbd fencing preference fail_count">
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
   <clone id="nfsd-clone">
    <meta_attributes id="x6">
     <nvpair id="x7" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="nfsd" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x5" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <group id="nfs">
    <primitive id="nfs-fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x8" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="nfs-export" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x9" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="nfs-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x10" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <clone id="drbd-clone">
    <meta_attributes id="x20">
     <nvpair id="x21" name="interleave" value="true" />
     <nvpair id="x22" name="promotable" value="true" />
     <nvpair id="x23" name="clone-max" value="2" />
     <nvpair id="x24" name="notify" value="true" />
    </meta_attributes>
    <primitive id="drbd" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x15">
      <nvpair id="x16" name="primary" value="10000" />
      <nvpair id="x17" name="replica" value="10000" />
      <nvpair id="x18" name="bad" value="5" />
      <nvpair id="x19" name="lagging" value="node2" />
     </instance_attributes>
     <operations>
      <op id="x13" name="monitor" interval="10s" />
      <op id="x14" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="mysql-fs" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x25" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="mysql-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x26" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="mysqld" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x27" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="fence" class="stonith" type="fence_lab_sbd">
    <instance_attributes id="x35">
     <nvpair id="x36" name="pcmk_host_check" value="none" />
    </instance_attributes>
    <operations>
     <op id="x34" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="x11" rsc="nfs" with-rsc="nfsd-clone" score="INFINITY" />
   <rsc_order id="x12" first="nfsd-clone" then="nfs" />
   <rsc_colocation id="x28" score="INFINITY">
    <resource_set id="x29">
     <resource_ref id="mysql-fs" />
     <resource_ref id="mysql-ip" />
     <resource_ref id="mysqld" />
    </resource_set>
   </rsc_colocation>
   <rsc_order id="x30">
    <resource_set id="x31">
     <resource_ref id="mysql-fs" />
     <resource_ref id="mysql-ip" />
     <resource_ref id="mysqld" />
    </resource_set>
   </rsc_order>
   <rsc_colocation id="x32" rsc="mysql-fs" with-rsc="drbd-clone" score="INFINITY" with-rsc-role="Promoted" />
   <rsc_order id="x33" first="drbd-clone" then="mysql-fs" first-action="promote" then-action="start" />
   <rsc_location id="x37" rsc="mysql-fs" node="node1" score="100" />
   <rsc_location id="x38" rsc="nfs" node="node2" score="INFINITY" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="migration-threshold" value="3" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_attribute --lifetime reboot --node node1 --name 'fail-count-drbd#start_0' --update INFINITY</step>
</case>
