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
    <primitive id="base" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="base-meta">
        <nvpair id="base-target-role" name="target-role" value="Stopped"/>
      </meta_attributes>
    </primitive>
    <primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
    <rsc_colocation id="c" rsc="app" with-rsc="base" score="INFINITY"/>
    <rsc_order id="o1" first="base" then="app"/>
  </constraints>
</configuration>
