<pacemaker-result api-version="2.25" request="crm_mon">
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="node2" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Wed Dec 30 06:20:37 2026"/>
    <last_change cib-last-written="Wed Dec 30 06:19:20 2026" time="Wed Dec 30 06:19:20 2026" user="root" client="cibadmin" origin="node1"/>
    <nodes_configured number="2"/>
    <resources_configured number="4" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="2" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="2" type="member"/>
  </nodes>
  <resources>
    <resource id="power" resource_agent="stonith:fence_lab" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <clone id="db-clone" multi_state="true" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="db" resource_agent="ocf:lab:db-like-drbd" role="Promoted" active="true" orphaned="false" blocked="false" managed="false" failed="true" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
      <resource id="db" resource_agent="ocf:lab:db-like-drbd" role="Promoted" active="true" orphaned="false" blocked="false" managed="false" failed="true" failure_ignored="false" nodes_running_on="1">
        <node name="node2" id="2" cached="true"/>
      </resource>
    </clone>
    <resource id="vip" resource_agent="ocf:heartbeat:IPaddr2" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node2" id="2" cached="true"/>
    </resource>
  </resources>
  <node_attributes>
    <node name="node1">
      <attribute name="master-db" value="100"/>
    </node>
    <node name="node2">
      <attribute name="master-db" value="10000"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="node1">
      <resource_history id="power" orphan="false" migration-threshold="1000000">
        <operation_history call="6" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 06:17:30 2026" exec-time="94ms" queue-time="0ms"/>
        <operation_history call="7" task="monitor" rc="0" rc_text="ok" interval="60000ms" last-rc-change="Wed Dec 30 06:17:30 2026" exec-time="52ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="db" orphan="false" migration-threshold="1000000" fail-count="2" last-failure="Wed Dec 30 06:20:35 2026">
        <operation_history call="18" task="promote" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 06:17:31 2026" exec-time="2047ms" queue-time="0ms"/>
        <operation_history call="19" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 06:20:34 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="24" task="monitor" rc="0" rc_text="ok" interval="11000ms" last-rc-change="Wed Dec 30 06:20:35 2026" exec-time="186ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vip" orphan="false" migration-threshold="1000000">
        <operation_history call="21" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 06:17:34 2026" exec-time="381ms" queue-time="0ms"/>
        <operation_history call="23" task="stop" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 06:19:34 2026" exec-time="786ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node2">
      <resource_history id="db" orphan="false" migration-threshold="1000000" fail-count="1" last-failure="Wed Dec 30 06:20:07 2026">
        <operation_history call="15" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 06:17:30 2026" exec-time="216ms" queue-time="0ms"/>
        <operation_history call="16" task="monitor" rc="8" rc_text="promoted" interval="11000ms" last-rc-change="Wed Dec 30 06:20:07 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="17" task="monitor" rc="8" rc_text="promoted" interval="10000ms" last-rc-change="Wed Dec 30 06:20:07 2026" exec-time="256ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vip" orphan="false" migration-threshold="1000000">
        <operation_history call="19" task="start" rc="0" rc_text="ok" last-rc-change="Wed Dec 30 06:20:08 2026" exec-time="912ms" queue-time="0ms"/>
        <operation_history call="20" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Wed Dec 30 06:20:09 2026" exec-time="585ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="db_monitor_10000" node="node1" exitstatus="ok" exitreason="" exitcode="0" call="19" status="complete" last-rc-change="2026-12-30 06:20:34Z" queued="0" exec="0" interval="10000" task="monitor"/>
    <failure op_key="db_monitor_11000" node="node2" exitstatus="promoted" exitreason="" exitcode="8" call="16" status="complete" last-rc-change="2026-12-30 06:20:07Z" queued="0" exec="0" interval="11000" task="monitor"/>
  </failures>
  <status code="0" message="OK"/>
</pacemaker-result>
