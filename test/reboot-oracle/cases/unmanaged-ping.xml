<case name="unmanaged-ping" nodes="2" quorum="majority">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="false" />
    <nvpair id="x3" name="no-quorum-policy" value="ignore" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
  </nodes>
  <resources>
   <group id="front">
    <primitive id="front-ip" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x6" name="monitor" interval="10s" />
     </operations>
    </primitive>
    <primitive id="tomcat" class="ocf" provider="lab" type="Service">
     <operations>
      <op id="x7" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </group>
   <primitive id="broker1" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x8" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="broker2" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x9" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <clone id="ping-clone">
    <meta_attributes id="x23">
     <nvpair id="x24" name="interleave" value="true" />
    </meta_attributes>
    <primitive id="ping" class="ocf" provider="lab" type="Measure">
     <instance_attributes id="x20">
      <nvpair id="x21" name="attribute" value="pingd" />
      <nvpair id="x22" name="deaf" value="node1" />
     </instance_attributes>
     <operations>
      <op id="x19" name="monitor" interval="10s" />
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_location id="x10" rsc="broker1">
    <rule id="x11" score="-INFINITY" boolean-op="or">
     <expression id="x12" attribute="#uname" operation="ne" value="node1" />
    </rule>
   </rsc_location>
   <rsc_location id="x13" rsc="broker2">
    <rule id="x14" score="-INFINITY" boolean-op="or">
     <expression id="x15" attribute="#uname" operation="ne" value="node2" />
    </rule>
   </rsc_location>
   <rsc_order id="x16">
    <resource_set id="x17" sequential="false" require-all="false">
     <resource_ref id="broker1" />
     <resource_ref id="broker2" />
    </resource_set>
    <resource_set id="x18">
     <resource_ref id="front" />
    </resource_set>
   </rsc_order>
   <rsc_location id="x25" rsc="broker2">
    <rule id="x26" score="-INFINITY" boolean-op="or">
     <expression id="x27" attribute="pingd" operation="not_defined" />
     <expression id="x28" attribute="pingd" operation="lt" value="1" />
    </rule>
   </rsc_location>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x4">
    <nvpair id="x5" name="migration-threshold" value="3" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <step>crm_resource --resource ping --meta --set-parameter is-managed --parameter-value false --force</step>
</case>
