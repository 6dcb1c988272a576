<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <clone id="hana-clone">
      <meta_attributes id="hm">
        <nvpair id="hm1" name="promotable" value="true"/>
      </meta_attributes>
      <primitive id="hana" class="ocf" provider="pacemaker" type="Stateful"/>
    </clone>
  </resources>
  <constraints/>
</configuration>
