<case name="not-interleaved" nodes="2" quorum="two_node">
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
   <clone id="dlm-clone">
    <meta_attributes id="x6">
     <nvpair id="x7" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="dlm" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x5" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <clone id="gfs2-clone">
    <meta_attributes id="x9">
     <nvpair id="x10" name="interleave" value="false" />
    </meta_attributes>
    <primitive id="gfs2" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x8" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <primitive id="guest" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x12" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_order id="x11" first="dlm-clone" then="gfs2-clone" />
   <rsc_order id="x13" first="gfs2-clone" then="guest" />
   <rsc_location id="x14" rsc="guest" node="node2" score="100" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
