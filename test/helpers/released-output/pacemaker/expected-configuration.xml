<configuration><crm_config><cluster_property_set id="options" />
</crm_config>
<nodes><node id="1" uname="node1" />
<node id="2" uname="node2" />
</nodes>
<resources><primitive id="ipmi" class="stonith" type="fence_ipmilan"><instance_attributes id="ipmi-parameters"><nvpair id="hosts" name="pcmk_host_list" value="node1" />
</instance_attributes>
</primitive>
<primitive id="pinned" class="ocf" provider="pacemaker" type="Dummy" />
<primitive id="disabled" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="disabled-meta" />
</primitive>
<primitive id="geo" class="ocf" provider="pacemaker" type="Dummy" />
<primitive id="unmanaged" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="unmanaged-meta"><nvpair id="unmanaged-is-managed" name="is-managed" value="false" />
</meta_attributes>
</primitive>
</resources>
<constraints><rsc_location id="pin" rsc="pinned" node="node2" score="-INFINITY" />
<rsc_location id="prefer" rsc="unmanaged" node="node2" score="100" />
<rsc_ticket id="disabled-ticket" rsc="disabled" ticket="T" />
<rsc_ticket id="geo-ticket" rsc="geo" ticket="T" />
</constraints>
</configuration>
