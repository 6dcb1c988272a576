<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o1" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <group id="web">
      <meta_attributes id="m">
        <nvpair id="m1" name="target-role" value="Stopped"/>
      </meta_attributes>
      <primitive id="fs" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="f">
          <nvpair id="f1" name="target-role" value="Started"/>
        </meta_attributes>
      </primitive>
      <primitive id="vip" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="v">
          <nvpair id="v1" name="target-role" value="Started"/>
        </meta_attributes>
      </primitive>
      <primitive id="www" class="ocf" provider="pacemaker" type="Dummy"/>
    </group>
  </resources>
  <constraints/>
</configuration>
