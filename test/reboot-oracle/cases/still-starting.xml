<case name="still-starting" nodes="2" quorum="two_node">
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
   <clone id="proxy-clone">
    <meta_attributes id="x7">
     <nvpair id="x8" name="interleave" value="true" />
    </meta_attributes>
    <group id="proxy">
     <primitive id="certificates" class="ocf" provider="lab" type="Service">
      <operations>
       <op id="x5" name="monitor" interval="10s" />
      </operations>
     </primitive>
     <primitive id="haproxy" class="ocf" provider="lab" type="Service">
      <operations>
       <op id="x6" name="monitor" interval="10s" />
      </operations>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints />
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_resource --ban --resource proxy-clone --node node1</step>
 <step settles="false">crm_resource --clear --resource proxy-clone</step>
</case>
