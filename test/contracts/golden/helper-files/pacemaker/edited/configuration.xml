<configuration><crm_config><cluster_property_set id="options-cluster_property_set"><nvpair id="options-cluster_property_set-1" name="placement-strategy" value="utilization" />
<nvpair id="h" name="hana_ha1_site_srHook_south" value="SOK" />
</cluster_property_set>
</crm_config>
<nodes><node id="1" uname="node1"><instance_attributes id="node1-instance_attributes" />
<utilization id="node1-utilization"><nvpair id="node1-utilization-0" name="memory" value="8" />
</utilization>
</node>
<node id="2" uname="node2"><instance_attributes id="node2-instance_attributes" />
<utilization id="node2-utilization"><nvpair id="node2-utilization-0" name="memory" value="8" />
</utilization>
</node>
<node id="3" uname="node3"><instance_attributes id="node3-instance_attributes" />
<utilization id="node3-utilization"><nvpair id="node3-utilization-0" name="memory" value="8" />
</utilization>
</node>
</nodes>
<resources><primitive id="fence1" class="stonith" type="fence_ipmilan"><instance_attributes id="fence1-instance_attributes"><nvpair id="fence1-instance_attributes-0" name="pcmk_host_list" value="node1" />
<nvpair id="fence1-instance_attributes-1" name="pcmk_delay_base" value="5" />
</instance_attributes>
<operations><op id="fence1-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="fence23" class="stonith" type="fence_ipmilan"><instance_attributes id="fence23-instance_attributes"><nvpair id="fence23-instance_attributes-0" name="pcmk_host_list" value="node2 node3" />
</instance_attributes>
<operations><op id="fence23-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<clone id="db-clone"><meta_attributes id="db-clone-meta_attributes"><nvpair id="db-clone-meta_attributes-1" name="interleave" value="true" />
</meta_attributes>
<primitive id="db" class="ocf" provider="linbit" type="drbd"><instance_attributes id="db-instance_attributes"><nvpair id="db-instance_attributes-0" name="drbd_resource" value="data" />
</instance_attributes>
<operations><op id="db-m1" name="monitor" interval="10s" role="Promoted" />
<op id="db-m2" name="monitor" interval="11s" role="Unpromoted" />
</operations>
</primitive>
</clone>
<group id="web"><primitive id="vip" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="vip-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="nginx" class="ocf" provider="pacemaker" type="Dummy"><utilization id="nginx-utilization"><nvpair id="nginx-utilization-0" name="memory" value="2" />
</utilization>
<operations><op id="nginx-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
</group>
<primitive id="mail" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="mail-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="batch" class="ocf" provider="pacemaker" type="Dummy"><operations />
</primitive>
<clone id="ping-clone"><primitive id="ping" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="ping-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
</clone>
</resources>
<constraints><rsc_colocation id="c1" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY" />
<rsc_order id="o1" first="db-clone" first-action="promote" then="web" then-action="start" />
<rsc_colocation id="c2" rsc="mail" with-rsc="batch" score="-INFINITY" />
<rsc_order id="o2" first="ping-clone" then="db-clone" then-action="promote" />
<rsc_location id="l1" rsc="mail"><rule id="r1" score="-INFINITY" />
</rsc_location>
<rsc_location id="l2" rsc="db-clone" node="node3" score="-INFINITY" role="Promoted" />
</constraints>
</configuration>
