<case name="replica-of-pinned" nodes="3" quorum="majority">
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
   <clone id="db-clone">
    <meta_attributes id="x9">
     <nvpair id="x10" name="interleave" value="true" />
     <nvpair id="x11" name="promotable" value="true" />
     <nvpair id="x12" name="clone-max" value="2" />
    </meta_attributes>
    <primitive id="db" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x5">
      <nvpair id="x6" name="primary" value="100" />
      <nvpair id="x7" name="replica" value="10" />
      <nvpair id="x8" name="bad" value="5" />
     </instance_attributes>
     <operations>
      <op id="x3" name="monitor" interval="10s" />
      <op id="x4" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x15" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x13" rsc="db-clone" node="node3" score="-INFINITY" />
   <rsc_location id="x14" rsc="db-clone" node="node1" score="50" />
   <rsc_location id="x16" rsc="backup" node="node2" score="-INFINITY" />
   <rsc_location id="x17" rsc="backup" node="node3" score="-INFINITY" />
   <rsc_order id="x18" first="backup" then="db-clone" />
  </constraints>
  <rsc_defaults />
 </configuration>
</case>
