<case name="degraded-clone" nodes="3" quorum="majority">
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
   <clone id="rabbitmq-clone">
    <meta_attributes id="x4">
     <nvpair id="x5" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="rabbitmq" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x3" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints />
  <rsc_defaults />
 </configuration>
 <step>crm_attribute --lifetime reboot --node node3 --name 'fail-count-rabbitmq#start_0' --update INFINITY</step>
</case>
