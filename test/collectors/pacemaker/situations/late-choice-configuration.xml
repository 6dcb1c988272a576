<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o-stonith-enabled" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
    <node id="3" uname="n3"/>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_xvm"/>
    <clone id="db-clone">
      <meta_attributes id="hm">
        <nvpair id="hm1" name="promotable" value="true"/>
      </meta_attributes>
      <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
    </clone>
  </resources>
  <constraints/>
</configuration>
