<case name="blocked-in-bundle" nodes="2" quorum="two_node">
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
   <bundle id="db-bundle">
    <podman image="db" replicas="2" promoted-max="1" />
    <network control-port="3122" />
    <primitive id="db" class="ocf" provider="lab" type="Database">
     <instance_attributes id="x5">
      <nvpair id="x6" name="primary" value="1001" />
      <nvpair id="x7" name="replica" value="1000" />
     </instance_attributes>
     <meta_attributes id="x8">
      <nvpair id="x9" name="container-attribute-target" value="host" />
     </meta_attributes>
     <operations>
      <op id="x3" name="monitor" interval="10s" on-fail="block" />
      <op id="x4" name="monitor" interval="9s" role="Promoted" on-fail="block" />
     </operations>
    </primitive>
   </bundle>
  </resources>
  <constraints />
  <rsc_defaults />
 </configuration>
 <fail resource="db" />
</case>
