<pacemaker-result api-version="2.25" request="crm_mon --output-as=xml --inactive --exclude=all --include=summary,options,nodes,resources,attributes,bans,tickets,failures,failcounts,operations">
  <summary>
    <stack type="unknown"/>
    <current_dc present="true" version="" name="node1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Sat Dec 26 09:35:51 2026"/>
    <last_change time="" user="" client="" origin=""/>
    <nodes_configured number="3"/>
    <resources_configured number="9" disabled="1" blocked="0"/>
    <cluster_options stonith-enabled="false" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="2" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
    <node name="node3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <resource id="banned" resource_agent="ocf:pacemaker:Dummy" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <resource id="pinned" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="big" resource_agent="ocf:pacemaker:Dummy" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <resource id="off" resource_agent="ocf:pacemaker:Dummy" role="Stopped" target_role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <resource id="after" resource_agent="ocf:pacemaker:Dummy" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <resource id="geo" resource_agent="ocf:pacemaker:Dummy" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <clone id="cold-clone" multi_state="true" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="cold" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
      <resource id="cold" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node2" id="2" cached="true"/>
      </resource>
      <resource id="cold" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node3" id="3" cached="true"/>
      </resource>
    </clone>
  </resources>
  <node_history>
    <node name="node1">
      <resource_history id="cold" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="11000ms" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="pinned" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node2">
      <resource_history id="cold" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="11000ms" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node3">
      <resource_history id="cold" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="11000ms" last-rc-change="Sat Dec 26 09:35:51 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <tickets>
    <ticket id="site" status="revoked" standby="false"/>
  </tickets>
  <bans>
    <ban id="cli-ban-pinned-on-node3" resource="pinned" node="node3" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="cli-ban-pinned-on-node2" resource="pinned" node="node2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="cli-ban-banned-on-node3" resource="banned" node="node3" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="cli-ban-banned-on-node2" resource="banned" node="node2" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="cli-ban-banned-on-node1" resource="banned" node="node1" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 1 -->
