<configuration><crm_config><cluster_property_set id="cib-bootstrap-options" />
</crm_config>
<nodes><node id="1" uname="node1"><instance_attributes id="nodes-1" />
</node>
<node id="2" uname="node2" />
</nodes>
<resources><primitive id="power" class="stonith" type="fence_lab"><instance_attributes id="power-instance_attributes"><nvpair id="power-instance_attributes-pcmk_delay_max" name="pcmk_delay_max" value="5" />
<nvpair id="power-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node1 node2" />
</instance_attributes>
<operations><op name="monitor" interval="60s" id="power-monitor-interval-60s" />
</operations>
</primitive>
<group id="db"><primitive id="postgres" class="ocf" type="pgsql" provider="heartbeat"><operations><op name="demote" interval="0s" timeout="120s" id="postgres-demote-interval-0s" />
<op name="methods" interval="0s" timeout="5s" id="postgres-methods-interval-0s" />
<op name="monitor" interval="30s" timeout="30s" id="postgres-monitor-interval-30s" />
<op name="monitor" interval="29s" timeout="30s" role="Promoted" id="postgres-monitor-interval-29s" />
<op name="notify" interval="0s" timeout="90s" id="postgres-notify-interval-0s" />
<op name="promote" interval="0s" timeout="120s" id="postgres-promote-interval-0s" />
<op name="start" interval="0s" timeout="120s" id="postgres-start-interval-0s" />
<op name="stop" interval="0s" timeout="120s" id="postgres-stop-interval-0s" />
</operations>
</primitive>
<primitive id="vip" class="ocf" type="IPaddr2" provider="heartbeat"><instance_attributes id="vip-instance_attributes" />
<operations><op name="monitor" interval="10s" timeout="20s" id="vip-monitor-interval-10s" />
<op name="start" interval="0s" timeout="20s" id="vip-start-interval-0s" />
<op name="stop" interval="0s" timeout="20s" id="vip-stop-interval-0s" />
</operations>
</primitive>
</group>
</resources>
<constraints><rsc_location id="location-db-node1-50" rsc="db" node="node1" score="50" />
</constraints>
<meta_attributes id="rsc_defaults-meta_attributes" />
</configuration>
