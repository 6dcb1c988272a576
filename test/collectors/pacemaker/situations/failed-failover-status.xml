<pacemaker-result api-version="2.25" request="crm_mon --daemonize --pid-file pid --interval=1 --inactive --fence-history=2 --exclude=all --include=summary,options,nodes,resources,attributes,bans,tickets,failures,fencing,times,failcounts,operations --output-as=xml --output-to=/dev/fd/15">
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="node2" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Tue Dec 29 19:15:24 2026"/>
    <last_change time="Tue Dec 29 19:15:21 2026" user="root" client="crm_attribute" origin="node1"/>
    <nodes_configured number="2"/>
    <resources_configured number="3" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="true" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="0" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="2" type="member"/>
  </nodes>
  <resources>
    <resource id="power" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node2" id="2" cached="true"/>
    </resource>
    <group id="db" number_resources="2" managed="true" disabled="false">
      <resource id="postgres" resource_agent="ocf:heartbeat:pgsql" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node2" id="2" cached="true"/>
      </resource>
      <resource id="vip" resource_agent="ocf:heartbeat:IPaddr2" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
    </group>
  </resources>
  <node_history>
    <node name="node1">
      <resource_history id="power" orphan="false" migration-threshold="1000000">
        <operation_history call="11" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Tue Dec 29 19:14:38 2026" exec-time="8ms" queue-time="0ms"/>
        <operation_history call="21" task="stop" rc="0" rc_text="ok" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="postgres" orphan="false" migration-threshold="1000000">
        <operation_history call="13" task="monitor" rc="0" rc_text="ok" interval="30000ms" last-rc-change="Tue Dec 29 19:14:38 2026" exec-time="14ms" queue-time="0ms"/>
        <operation_history call="25" task="stop" rc="0" rc_text="ok" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="20ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vip" orphan="false" migration-threshold="1000000">
        <operation_history call="19" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Tue Dec 29 19:14:38 2026" exec-time="142ms" queue-time="0ms"/>
        <operation_history call="23" task="stop" rc="0" rc_text="ok" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="221ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node2">
      <resource_history id="power" orphan="false" migration-threshold="1000000">
        <operation_history call="14" task="start" rc="0" rc_text="ok" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="15ms" queue-time="0ms"/>
        <operation_history call="15" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="19ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="postgres" orphan="false" migration-threshold="1000000">
        <operation_history call="16" task="start" rc="0" rc_text="ok" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="17ms" queue-time="0ms"/>
        <operation_history call="17" task="monitor" rc="0" rc_text="ok" interval="30000ms" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="18ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vip" orphan="false" migration-threshold="1000000" fail-count="1000000" last-failure="Tue Dec 29 19:15:21 2026">
        <operation_history call="18" task="start" rc="6" rc_text="not configured" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="84ms" queue-time="0ms"/>
        <operation_history call="19" task="stop" rc="0" rc_text="ok" last-rc-change="Tue Dec 29 19:15:21 2026" exec-time="228ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="vip_start_0" node="node2" exitstatus="not configured" exitreason="[findif] failed" exitcode="6" call="18" status="complete" last-rc-change="2026-12-29 19:15:21Z" queued="0" exec="84" interval="0" task="start"/>
  </failures>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 6 -->
