<case name="remote-node" nodes="2" quorum="qdevice">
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
   <primitive id="remote1" class="ocf" provider="pacemaker" type="remote">
    <instance_attributes id="x4">
     <nvpair id="x5" name="server" value="remote1" />
    </instance_attributes>
    <operations>
     <op id="x3" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="compute" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x6" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x7" rsc="compute">
    <rule id="x8" score="-INFINITY" boolean-op="or">
     <expression id="x9" attribute="#uname" operation="ne" value="remote1" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults />
 </configuration>
</case>
