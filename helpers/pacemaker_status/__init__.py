"""The pacemaker-status helper. The entry point is __main__.py."""
