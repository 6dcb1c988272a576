<configuration><crm_config><cluster_property_set id="options-cluster_property_set" />
</crm_config>
<nodes><node id="1" uname="node1" />
<node id="2" uname="node2" />
<node id="3" uname="node3" />
</nodes>
<resources><primitive id="fence" class="stonith" type="fence_ipmilan"><instance_attributes id="fence-instance_attributes"><nvpair id="fence-instance_attributes-0" name="pcmk_host_list" value="node1 node2" />
</instance_attributes>
<operations><op id="fence-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="broken" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="broken-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="missing" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="missing-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
<primitive id="loose" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="loose-monitor" name="monitor" interval="10s" />
</operations>
<meta_attributes id="loose-meta_attributes"><nvpair id="loose-meta_attributes-is-managed" name="is-managed" value="false" />
</meta_attributes>
</primitive>
<clone id="ping-clone"><primitive id="ping" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="ping-monitor" name="monitor" interval="10s" />
</operations>
</primitive>
</clone>
</resources>
<constraints><rsc_location id="a" rsc="missing" node="node2" score="10" />
<rsc_location id="b" rsc="loose" node="node1" score="10" />
</constraints>
</configuration>
