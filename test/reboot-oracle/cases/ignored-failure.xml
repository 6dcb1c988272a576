<case name="ignored-failure" nodes="2" quorum="two_node">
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
   <primitive id="web" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x3" name="monitor" interval="10s" on-fail="ignore" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x4" rsc="web" node="node1" score="100" />
  </constraints>
  <rsc_defaults />
 </configuration>
 <fail resource="web" />
</case>
