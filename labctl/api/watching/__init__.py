"""Following a running lab and its web services, as the web page does."""
