<reason resource="disabled" kind="disabled" name="disabled" detail="" nodes="" effects="starts disabled and geo on node2"><also kind="ticketLost" name="T" detail="" nodes="" /></reason>
<reason resource="geo" kind="ticketLost" name="T" detail="" nodes="" effects="starts geo on node2" />
