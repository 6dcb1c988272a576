<case name="already-broken" nodes="2" quorum="two_node">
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
   <group id="web">
    <primitive id="fs" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x3" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="app" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x4" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
  </resources>
  <constraints>
   <rsc_location id="x5" rsc="web" node="node1" score="100" />
  </constraints>
  <rsc_defaults />
 </configuration>
 <step>crm_attribute --lifetime reboot --node node1 --name 'fail-count-app#start_0' --update INFINITY</step>
 <step>crm_attribute --lifetime reboot --node node2 --name 'fail-count-app#start_0' --update INFINITY</step>
</case>
