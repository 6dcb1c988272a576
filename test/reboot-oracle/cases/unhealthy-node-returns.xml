<case name="unhealthy-node-returns" nodes="2" quorum="two_node" parts="bundle fencing preference ticket unhealthy">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="true" />
    <nvpair id="x9" name="node-health-strategy" value="migrate-on-red" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <bundle id="rabbitmq-bundle">
    <podman image="rabbitmq" replicas="1" />
    <network control-port="3122" />
    <primitive id="rabbitmq" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x3" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </bundle>
   <primitive id="fence" class="stonith" type="fence_lab_sbd">
    <instance_attributes id="x5">
     <nvpair id="x6" name="pcmk_host_check" value="none" />
    </instance_attributes>
    <operations>
     <op id="x4" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x7" rsc="rabbitmq-bundle" node="node2" score="100" />
   <rsc_ticket id="x8" rsc="rabbitmq-bundle" ticket="site" loss-policy="stop" />
  </constraints>
  <rsc_defaults />
 </configuration>
 <step>crm_ticket --ticket site --grant --force</step>
 <step>crm_attribute --lifetime reboot --node node2 --name '#health-disk' --update red</step>
</case>
