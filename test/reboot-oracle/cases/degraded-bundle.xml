<case name="degraded-bundle" nodes="3" quorum="majority">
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
   <bundle id="rabbitmq-bundle">
    <podman image="rabbitmq" replicas="3" />
    <network control-port="3122" />
    <primitive id="rabbitmq" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x3" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </bundle>
  </resources>
  <constraints />
  <rsc_defaults />
 </configuration>
 <step>crm_resource --ban --resource rabbitmq-bundle --node node3</step>
</case>
