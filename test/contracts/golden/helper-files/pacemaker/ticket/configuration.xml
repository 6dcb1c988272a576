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
    <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
    <rsc_ticket id="t" rsc="db" ticket="site" loss-policy="stop"/>
  </constraints>
</configuration>
