<pacemaker-result api-version="2.25" request="crm_mon">
  <summary>
    <stack type="unknown"/>
    <current_dc present="true" version="" name="n1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Mon Dec 21 20:38:57 2026"/>
    <last_change time="" user="" client="" origin=""/>
    <nodes_configured number="2"/>
    <resources_configured number="2" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="false" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="n1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="1" type="member"/>
    <node name="n2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <clone id="hana-clone" multi_state="true" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="hana" resource_agent="ocf:pacemaker:Stateful" role="Promoting" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="n1" id="1" cached="true"/>
      </resource>
      <resource id="hana" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="n2" id="2" cached="true"/>
      </resource>
    </clone>
  </resources>
  <node_attributes>
    <node name="n1">
      <attribute name="master-hana" value="10"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="n1">
      <resource_history id="hana" orphan="false" migration-threshold="1000000">
        <operation_history call="5" task="start" rc="0" rc_text="ok"/>
        <operation_history call="-1" task="promote" rc="193" rc_text="unknown"/>
      </resource_history>
    </node>
    <node name="n2">
      <resource_history id="hana" orphan="false" migration-threshold="1000000">
        <operation_history call="5" task="start" rc="0" rc_text="ok"/>
      </resource_history>
    </node>
  </node_history>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 1 -->
