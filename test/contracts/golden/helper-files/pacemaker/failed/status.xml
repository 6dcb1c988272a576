<pacemaker-result api-version="2.25" request="crm_mon --output-as=xml --inactive --exclude=all --include=summary,options,nodes,resources,attributes,bans,tickets,failures,failcounts,operations">
  <summary>
    <stack type="unknown"/>
    <current_dc present="true" version="" name="node1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Sat Dec 26 09:35:52 2026"/>
    <last_change time="" user="" client="" origin=""/>
    <nodes_configured number="3"/>
    <resources_configured number="7" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="3" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="0" type="member"/>
    <node name="node3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="2" type="member"/>
  </nodes>
  <resources>
    <resource id="fence" resource_agent="stonith:fence_ipmilan" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="broken" resource_agent="ocf:pacemaker:Dummy" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    <resource id="missing" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node3" id="3" cached="true"/>
    </resource>
    <resource id="loose" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="false" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <clone id="ping-clone" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="ping" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
      <resource id="ping" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node3" id="3" cached="true"/>
      </resource>
      <resource id="ping" resource_agent="ocf:pacemaker:Dummy" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    </clone>
  </resources>
  <node_history>
    <node name="node1">
      <resource_history id="fence" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="loose" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ping" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node2">
      <resource_history id="broken" orphan="false" migration-threshold="1000000" fail-count="1000000">
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="stop" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="missing" orphan="false" migration-threshold="1000000" fail-count="1" last-failure="Sat Dec 26 09:35:52 2026">
        <operation_history call="1" task="probe" rc="5" rc_text="not installed" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="1" task="probe" rc="5" rc_text="not installed" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ping" orphan="false" migration-threshold="1000000" fail-count="1000000">
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="stop" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node3">
      <resource_history id="missing" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ping" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:52 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 1 -->
