<case name="lone-container" nodes="2" quorum="two_node">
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
   <primitive id="fence" class="stonith" type="fence_lab">
    <instance_attributes id="x4">
     <nvpair id="x5" name="pcmk_host_list" value="node1 node2" />
    </instance_attributes>
    <operations>
     <op id="x3" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <bundle id="rabbitmq-bundle">
    <podman image="rabbitmq" replicas="1" />
    <network control-port="3122" />
    <primitive id="rabbitmq" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x6" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </bundle>
  </resources>
  <constraints />
  <rsc_defaults />
 </configuration>
 <step>crm_attribute --node node2 --name standby --update on</step>
</case>
