<configuration><crm_config><cluster_property_set id="options-cluster_property_set"><nvpair id="options-cluster_property_set-1" name="node-health-strategy" value="migrate-on-red" />
</cluster_property_set>
</crm_config>
<nodes><node id="1" uname="node1" />
<node id="2" uname="node2" />
<node id="3" uname="node3"><instance_attributes id="node3-instance_attributes" />
</node>
</nodes>
<resources><primitive id="stuck" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="stuck-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="ignored" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="ignored-m" name="monitor" interval="10s" on-fail="ignore" />
</operations>
</primitive>
<primitive id="touchy" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="touchy-m" name="monitor" interval="10s" on-fail="standby" />
</operations>
</primitive>
</resources>
<constraints><rsc_location id="a" rsc="stuck" node="node1" score="10" />
<rsc_location id="b" rsc="ignored" node="node1" score="10" />
<rsc_location id="c" rsc="touchy" node="node2" score="10" />
</constraints>
</configuration>
