<case name="unique-instance-moves" nodes="3" quorum="majority">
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
   <clone id="queue-clone">
    <meta_attributes id="x6">
     <nvpair id="x7" name="interleave" value="true" />
     <nvpair id="x8" name="globally-unique" value="true" />
     <nvpair id="x9" name="clone-max" value="3" />
     <nvpair id="x10" name="clone-node-max" value="2" />
    </meta_attributes>
    <primitive id="queue" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x5" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints />
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
