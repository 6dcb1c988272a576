<reason resource="loose" kind="unmanaged" name="loose" detail="" nodes="" effects="" />
<!-- 1 -->
