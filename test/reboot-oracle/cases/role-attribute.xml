<case name="role-attribute" nodes="2" quorum="two_node">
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
   <clone id="hana-clone">
    <meta_attributes id="x10">
     <nvpair id="x11" name="interleave" value="true" />
     <nvpair id="x12" name="promotable" value="true" />
    </meta_attributes>
    <primitive id="hana" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x5">
      <nvpair id="x6" name="primary" value="150" />
      <nvpair id="x7" name="replica" value="100" />
      <nvpair id="x8" name="bad" value="-INFINITY" />
      <nvpair id="x9" name="attribute" value="hana_ha1_roles" />
     </instance_attributes>
     <operations>
      <op id="x3" name="monitor" interval="10s" />
      <op id="x4" name="monitor" interval="9s" role="Promoted" />
     </operations>
    </primitive>
   </clone>
   <primitive id="read-ip" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x14" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x13" rsc="hana-clone" node="node1" score="10" />
   <rsc_location id="x15" rsc="read-ip">
    <rule id="x16" score="-INFINITY" boolean-op="or">
     <expression id="x17" attribute="hana_ha1_roles" operation="ne" value="replica" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults />
 </configuration>
</case>
