<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="fencing" name="stonith-enabled" value="true"/>
      <nvpair id="watchdog" name="stonith-watchdog-timeout" value="60s"/>
    </cluster_property_set>
  </crm_config>
  <resources>
    <clone id="data-clone">
      <meta_attributes id="clone">
        <nvpair id="promotable" name="promotable" value="true"/>
        <nvpair id="copies" name="clone-max" value="2"/>
        <nvpair id="notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="data" class="ocf" provider="linbit" type="drbd">
        <instance_attributes id="parameters">
          <nvpair id="resource" name="drbd_resource" value="data"/>
        </instance_attributes>
        <operations>
          <op id="check-primary" name="monitor" role="Promoted" interval="59s"/>
          <op id="check-secondary" name="monitor" role="Unpromoted" interval="61s"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="db" class="ocf" provider="pacemaker" type="Dummy">
      <operations>
        <op id="check-db" name="monitor" interval="60s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="no-disk" rsc="data-clone" node="node3" score="-INFINITY" resource-discovery="never"/>
    <rsc_colocation id="db-with-data" rsc="db" with-rsc="data-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="data-first" first="data-clone" first-action="promote" then="db" then-action="start"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="resources">
      <nvpair id="stay" name="resource-stickiness" value="100"/>
    </meta_attributes>
  </rsc_defaults>
  <op_defaults>
    <meta_attributes id="operations">
      <nvpair id="timeout" name="timeout" value="300s"/>
    </meta_attributes>
  </op_defaults>
</configuration>
