<pacemaker-result api-version="2.25" request="crm_mon --output-as=xml --fence-history=0 --exclude=all --include=summary,options,nodes,resources,failcounts,bans">
  <summary>
    <stack type="unknown"/>
    <current_dc present="true" version="" name="node2" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Fri Dec 18 17:08:51 2026"/>
    <last_change time="" user="" client="" origin=""/>
    <nodes_configured number="6"/>
    <resources_configured number="10" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="gal-0" id="gal-0" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="1" type="remote" id_as_resource="gal-podman-0"/>
    <node name="gal-1" id="gal-1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="1" type="remote" id_as_resource="gal-podman-1"/>
    <node name="gal-2" id="gal-2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="1" type="remote" id_as_resource="gal-podman-2"/>
    <node name="node1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
    <node name="node2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="2" type="member"/>
    <node name="node3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="2" type="member"/>
  </nodes>
  <resources>
    <resource id="fence" resource_agent="stonith:fence_ipmilan" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <bundle id="gal" type="podman" image="x" unique="false" managed="true" failed="false">
      <replica id="0">
        <resource id="galera" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="gal-0" id="gal-0" cached="true"/>
        </resource>
        <resource id="gal-podman-0" resource_agent="ocf:heartbeat:podman" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="node2" id="2" cached="true"/>
        </resource>
        <resource id="gal-0" resource_agent="ocf:pacemaker:remote" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="node2" id="2" cached="true"/>
        </resource>
      </replica>
      <replica id="1">
        <resource id="galera" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="gal-1" id="gal-1" cached="true"/>
        </resource>
        <resource id="gal-podman-1" resource_agent="ocf:heartbeat:podman" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="node3" id="3" cached="true"/>
        </resource>
        <resource id="gal-1" resource_agent="ocf:pacemaker:remote" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="node3" id="3" cached="true"/>
        </resource>
      </replica>
      <replica id="2">
        <resource id="galera" resource_agent="ocf:pacemaker:Stateful" role="Unpromoted" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="gal-2" id="gal-2" cached="true"/>
        </resource>
        <resource id="gal-podman-2" resource_agent="ocf:heartbeat:podman" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="node1" id="1" cached="true"/>
        </resource>
        <resource id="gal-2" resource_agent="ocf:pacemaker:remote" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="node1" id="1" cached="true"/>
        </resource>
      </replica>
    </bundle>
  </resources>
  <node_history/>
  <status code="0" message="OK"/>
</pacemaker-result>
<!-- 1 -->
