<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o-stonith-enabled" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1">
      <instance_attributes id="nodes-1">
        <nvpair id="nodes-1-m" name="maintenance" value="true"/>
      </instance_attributes>
    </node>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_xvm"/>
    <primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
</configuration>
