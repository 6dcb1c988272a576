<format number="1" />
