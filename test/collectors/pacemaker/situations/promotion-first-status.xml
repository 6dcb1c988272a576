<pacemaker-result api-version="2.25" request="crm_mon --daemonize --pid-file pid --interval=1 --inactive --fence-history=2 --exclude=all --include=summary,options,nodes,resources,attributes,bans,tickets,failures,fencing,times,failcounts,operations --output-as=xml --output-to=/dev/fd/14">
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="node1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Mon Jan  4 10:38:04 2027"/>
    <last_change cib-last-written="Mon Jan  4 10:37:28 2027" time="Mon Jan  4 10:37:28 2027" user="root" client="crm_resource" origin="node1"/>
    <nodes_configured number="2"/>
    <resources_configured number="3" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="false" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="1" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <clone id="db-clone" multi_state="true" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="db" resource_agent="ocf:lab:database" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node2" id="2" cached="true"/>
      </resource>
      <resource id="db" resource_agent="ocf:lab:database" role="Promoting" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="1" cached="true"/>
      </resource>
    </clone>
    <resource id="vip" resource_agent="ocf:heartbeat:IPaddr2" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
  </resources>
  <node_attributes>
    <node name="node1">
      <attribute name="master-db" value="1001"/>
    </node>
    <node name="node2">
      <attribute name="master-db" value="998"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="node2">
      <resource_history id="db" orphan="false" migration-threshold="1000000">
        <operation_history call="11" task="start" rc="0" rc_text="ok" last-rc-change="Mon Jan  4 10:37:28 2027" exec-time="23ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node1">
      <resource_history id="db" orphan="false" migration-threshold="1000000">
        <operation_history call="-1" task="promote" rc="193" rc_text="unknown" last-rc-change="Mon Jan  4 10:38:04 2027" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 6 -->
