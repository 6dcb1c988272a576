<case name="no-crash-capacity" nodes="4" quorum="majority" parts="machines failure fail_count">
 <configuration>
  <crm_config>
   <cluster_property_set id="x1">
    <nvpair id="x2" name="stonith-enabled" value="false" />
    <nvpair id="x5" name="placement-strategy" value="balanced" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1">
    <utilization id="x6">
     <nvpair id="x7" name="memory" value="16" />
    </utilization>
   </node>
   <node id="2" uname="node2">
    <utilization id="x8">
     <nvpair id="x9" name="memory" value="16" />
    </utilization>
   </node>
   <node id="3" uname="node3">
    <utilization id="x10">
     <nvpair id="x11" name="memory" value="32" />
    </utilization>
   </node>
   <node id="4" uname="node4">
    <utilization id="x12">
     <nvpair id="x13" name="memory" value="16" />
    </utilization>
   </node>
  </nodes>
  <resources>
   <primitive id="vm0" class="ocf" provider="lab" type="Service">
    <utilization id="x15">
     <nvpair id="x16" name="memory" value="8" />
    </utilization>
    <operations>
     <op id="x14" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="vm1" class="ocf" provider="lab" type="Service">
    <utilization id="x18">
     <nvpair id="x19" name="memory" value="8" />
    </utilization>
    <operations>
     <op id="x17" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="vm2" class="ocf" provider="lab" type="Service">
    <utilization id="x21">
     <nvpair id="x22" name="memory" value="12" />
    </utilization>
    <operations>
     <op id="x20" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="vm3" class="ocf" provider="lab" type="Service">
    <utilization id="x24">
     <nvpair id="x25" name="memory" value="4" />
    </utilization>
    <operations>
     <op id="x23" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="vm4" class="ocf" provider="lab" type="Service">
    <utilization id="x27">
     <nvpair id="x28" name="memory" value="12" />
    </utilization>
    <operations>
     <op id="x26" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="vm5" class="ocf" provider="lab" type="Service">
    <utilization id="x30">
     <nvpair id="x31" name="memory" value="4" />
    </utilization>
    <operations>
     <op id="x29" name="monitor" interval="10s" />
    </operations>
   </primitive>
   <primitive id="vm6" class="ocf" provider="lab" type="Service">
    <utilization id="x33">
     <nvpair id="x34" name="memory" value="8" />
    </utilization>
    <operations>
     <op id="x32" name="monitor" interval="10s" />
    </operations>
   </primitive>
  </resources>
  <constraints />
  <rsc_defaults>
   <meta_attributes id="x3">
    <nvpair id="x4" name="migration-threshold" value="3" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <fail resource="vm1" />
 <step>crm_attribute --lifetime reboot --node node3 --name 'fail-count-vm3#start_0' --update INFINITY</step>
</case>
