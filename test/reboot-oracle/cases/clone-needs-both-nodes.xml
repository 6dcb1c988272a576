<case name="clone-needs-both-nodes" nodes="2" quorum="two_node">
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
   <clone id="queue-clone">
    <meta_attributes id="x4">
     <nvpair id="x5" name="interleave" value="true" />
     <nvpair id="x6" name="clone-min" value="2" />
    </meta_attributes>
    <primitive id="queue" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x3" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <clone id="api-clone">
    <meta_attributes id="x8">
     <nvpair id="x9" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="api" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x7" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_order id="x10" first="queue-clone" then="api-clone" />
  </constraints>
  <rsc_defaults />
 </configuration>
</case>
