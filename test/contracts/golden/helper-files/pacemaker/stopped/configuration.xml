<configuration><crm_config><cluster_property_set id="options-cluster_property_set"><nvpair id="options-cluster_property_set-1" name="placement-strategy" value="utilization" />
</cluster_property_set>
</crm_config>
<nodes><node id="1" uname="node1"><utilization id="node1-utilization"><nvpair id="node1-utilization-0" name="memory" value="4" />
</utilization>
</node>
<node id="2" uname="node2"><utilization id="node2-utilization"><nvpair id="node2-utilization-0" name="memory" value="4" />
</utilization>
</node>
<node id="3" uname="node3"><utilization id="node3-utilization"><nvpair id="node3-utilization-0" name="memory" value="4" />
</utilization>
</node>
</nodes>
<resources><primitive id="banned" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="banned-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="pinned" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="pinned-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="big" class="ocf" provider="pacemaker" type="Dummy"><utilization id="big-utilization"><nvpair id="big-utilization-0" name="memory" value="9" />
</utilization>
<operations><op id="big-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="off" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="off-meta_attributes" />
<operations><op id="off-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="after" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="after-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="geo" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="geo-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<clone id="cold-clone"><meta_attributes id="cold-clone-meta_attributes" />
<primitive id="cold" class="ocf" provider="pacemaker" type="Stateful"><operations><op id="cold-m1" name="monitor" interval="10s" role="Promoted" />
<op id="cold-m2" name="monitor" interval="11s" role="Unpromoted" />
</operations>
</primitive>
</clone>
</resources>
<constraints><rsc_location id="cli-ban-banned-on-node1" rsc="banned" node="node1" score="-INFINITY" />
<rsc_location id="cli-ban-banned-on-node2" rsc="banned" node="node2" score="-INFINITY" />
<rsc_location id="cli-ban-banned-on-node3" rsc="banned" node="node3" score="-INFINITY" />
<rsc_location id="cli-ban-pinned-on-node2" rsc="pinned" node="node2" score="-INFINITY" />
<rsc_location id="cli-ban-pinned-on-node3" rsc="pinned" node="node3" score="-INFINITY" />
<rsc_order id="o" first="off" then="after" />
<rsc_ticket id="t" rsc="geo" ticket="site" loss-policy="stop" />
</constraints>
</configuration>
