<case name="unmanaged-clone" nodes="2" quorum="two_node">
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
    <meta_attributes id="x4">
     <nvpair id="x5" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="dlm" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x3" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
   <clone id="gfs2-clone">
    <meta_attributes id="x7">
     <nvpair id="x8" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="gfs2" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x6" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_order id="x9" first="dlm-clone" then="gfs2-clone" />
   <rsc_colocation id="x10" rsc="gfs2-clone" with-rsc="dlm-clone" score="INFINITY" />
  </constraints>
  <rsc_defaults />
 </configuration>
 <step>crm_resource --resource gfs2-clone --meta --set-parameter is-managed --parameter-value false</step>
</case>
