<case name="many-pinned" nodes="2" quorum="two_node">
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
   <primitive id="sensor1" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x5" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="sensor2" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x7" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="sensor3" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x9" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="sensor4" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x11" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="sensor5" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x13" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="sensor6" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x15" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="sensor7" class="ocf" provider="lab" type="Service">
    <operations>
     <op id="x17" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="x6" rsc="sensor1" node="node2" score="-INFINITY" />
   <rsc_location id="x8" rsc="sensor2" node="node2" score="-INFINITY" />
   <rsc_location id="x10" rsc="sensor3" node="node2" score="-INFINITY" />
   <rsc_location id="x12" rsc="sensor4" node="node2" score="-INFINITY" />
   <rsc_location id="x14" rsc="sensor5" node="node2" score="-INFINITY" />
   <rsc_location id="x16" rsc="sensor6" node="node2" score="-INFINITY" />
   <rsc_location id="x18" rsc="sensor7" node="node2" score="-INFINITY" />
  </constraints>
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="resource-stickiness" value="1000" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
</case>
