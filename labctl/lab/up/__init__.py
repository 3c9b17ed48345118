"""`labctl up`: from the request, through a plan, to a checked lab. Start reading at bring_up.py."""
