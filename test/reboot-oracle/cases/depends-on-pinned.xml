<case name="depends-on-pinned" nodes="2" quorum="two_node">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="false" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <primitive id="backup" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x3" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="db" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x5" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x4" rsc="backup" node="node2" score="-INFINITY" />
   <rsc_location id="x6" rsc="db" node="node1" score="100" />
   <rsc_order id="x7" first="backup" then="db" />
  </constraints>
  <rsc_defaults />
 </configuration>
</case>
