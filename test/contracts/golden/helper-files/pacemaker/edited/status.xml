<pacemaker-result api-version="2.25" request="crm_mon --output-as=xml --inactive --exclude=all --include=summary,options,nodes,resources,attributes,bans,tickets,failures,failcounts,operations">
  <summary>
    <stack type="unknown"/>
    <current_dc present="true" version="" name="node1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Sat Dec 26 09:35:50 2026"/>
    <last_change time="" user="" client="" origin=""/>
    <nodes_configured number="3"/>
    <resources_configured number="12" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="5" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="4" type="member"/>
    <node name="node3" id="3" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="true" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
  </nodes>
  <resources>
    <resource id="fence1" resource_agent="stonith:fence_ipmilan" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="fence23" resource_agent="stonith:fence_ipmilan" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node2" id="2" cached="true"/>
    </resource>
    <clone id="db-clone" multi_state="true" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="db" resource_agent="ocf:linbit:drbd" role="Promoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
      <resource id="db" resource_agent="ocf:linbit:drbd" role="Promoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node2" id="2" cached="true"/>
      </resource>
      <resource id="db" resource_agent="ocf:linbit:drbd" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node3" id="3" cached="true"/>
      </resource>
    </clone>
    <group id="web" number_resources="2" managed="true" disabled="false">
      <resource id="vip" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
      <resource id="nginx" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
    </group>
    <resource id="mail" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="2">
      <node name="node1" id="1" cached="true"/>
      <node name="node2" id="2" cached="true"/>
    </resource>
    <resource id="batch" resource_agent="ocf:pacemaker:Dummy" role="Stopping" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node3" id="3" cached="true"/>
    </resource>
    <clone id="ping-clone" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="ping" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
      <resource id="ping" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node2" id="2" cached="true"/>
      </resource>
      <resource id="ping" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node3" id="3" cached="true"/>
      </resource>
    </clone>
  </resources>
  <node_attributes>
    <node name="node1">
      <attribute name="master-db" value="10"/>
      <attribute name="pingd" value="1"/>
      <attribute name="site" value="north"/>
    </node>
    <node name="node2">
      <attribute name="master-db" value="5"/>
      <attribute name="pingd" value="1"/>
      <attribute name="site" value="south"/>
    </node>
    <node name="node3">
      <attribute name="master-db" value="5"/>
      <attribute name="pingd" value="0"/>
      <attribute name="site" value="south"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="node1">
      <resource_history id="fence1" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="db" orphan="false" migration-threshold="1000000">
        <operation_history call="3" task="promote" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="4" task="monitor" rc="8" rc_text="promoted" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vip" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="nginx" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ping" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node2">
      <resource_history id="fence23" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="db" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="11000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ping" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="mail" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node3">
      <resource_history id="db" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="11000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="batch" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="ping" orphan="false" migration-threshold="1000000">
        <operation_history call="2" task="start" rc="0" rc_text="ok" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="3" task="monitor" rc="0" rc_text="ok" interval="10000ms" last-rc-change="Sat Dec 26 09:35:50 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <fence_history>
    <fence_event action="on" target="node3" client="pacemaker-controld.1" origin="node1" status="failed" completed="2026-12-26 09:50:00Z"/>
    <fence_event action="reboot" target="node3" client="pacemaker-controld.1" origin="node1" delegate="node2" status="success" completed="2026-12-26 09:45:00Z"/>
    <fence_event action="reboot" target="node2" client="pacemaker-controld.1" origin="node1" status="failed" completed="2026-12-26 09:40:00Z"/>
  </fence_history>
  <bans>
    <ban id="l2" resource="db-clone" node="node3" weight="-1000000" promoted-only="true" master_only="true"/>
    <ban id="r1" resource="mail" node="node3" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 1 -->
