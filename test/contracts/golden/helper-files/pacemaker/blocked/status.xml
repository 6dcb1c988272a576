<pacemaker-result api-version="2.25" request="crm_mon --output-as=xml --inactive --exclude=all --include=summary,options,nodes,resources,attributes,bans,tickets,failures,failcounts,operations">
  <summary>
    <stack type="unknown"/>
    <current_dc present="true" version="" name="node1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Sat Dec 26 09:35:54 2026"/>
    <last_change time="" user="" client="" origin=""/>
    <nodes_configured number="3"/>
    <resources_configured number="3" disabled="0" blocked="1"/>
    <cluster_options stonith-enabled="false" symmetric-cluster="true" no-quorum-policy="ignore" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="3" type="member"/>
    <node name="node2" id="2" online="true" standby="true" standby_onfail="true" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="0" type="member"/>
    <node name="node3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="red" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="0" type="member"/>
  </nodes>
  <resources>
    <resource id="stuck" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="true" managed="false" failed="true" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="ignored" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="true" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="touchy" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
  </resources>
  <node_history>
    <node name="node1">
      <resource_history id="stuck" orphan="false" migration-threshold="1000000" fail-count="1" last-failure="Sat Dec 26 09:35:54 2026">
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="stop" rc="1" rc_text="error" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="stop" rc="1" rc_text="error" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ignored" orphan="false" migration-threshold="1000000" fail-count="1" last-failure="Sat Dec 26 09:35:54 2026">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="monitor" rc="1" rc_text="error" interval="10000ms" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="7" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="touchy" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node2">
      <resource_history id="touchy" orphan="false" migration-threshold="1000000" fail-count="1" last-failure="Sat Dec 26 09:35:54 2026">
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="monitor" rc="1" rc_text="error" interval="10000ms" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="5" task="stop" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:54 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="stuck_stop_0" node="node1" exitstatus="error" exitreason="Simulated action result" exitcode="1" call="4" status="complete" last-rc-change="2026-12-26 09:35:54Z" queued="0" exec="0" interval="0" task="stop"/>
    <failure op_key="ignored_monitor_10000" node="node1" exitstatus="error" exitreason="Simulated action result" exitcode="1" call="4" status="complete" last-rc-change="2026-12-26 09:35:54Z" queued="0" exec="0" interval="10000" task="monitor"/>
    <failure op_key="touchy_monitor_10000" node="node2" exitstatus="error" exitreason="Simulated action result" exitcode="1" call="4" status="complete" last-rc-change="2026-12-26 09:35:54Z" queued="0" exec="0" interval="10000" task="monitor"/>
  </failures>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 1 -->
