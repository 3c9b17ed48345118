# Prints the page or Tomcat's error, and the node that has the address.
# A server that has just started refuses at first, or lets callers wait.
began=$(cibadmin --query --xpath "//lrm_resource[@id='tomcat']/lrm_rsc_op[@id='tomcat_last_0']" |
  sed -n 's/.* last-rc-change="\([0-9]*\)".*/\1/p' | sort -n | tail -n 1)
until answer=$(curl -sS --max-time 30 --write-out '\n%{http_code}' http://{vip.web}:8080/course/ 2>&1); do
  case $? in 7|28) ;; *) break ;; esac
  [ "$(date +%s)" -lt $((${began:-0} + {pace.start})) ] || break
  sleep 1
done
status=${answer##*$'\n'} page=${answer%$'\n'*}
if [[ $status = [345]* ]]; then
  # Tomcat's error page has the reason in a paragraph, and a compiler's errors before the stack trace.
  echo "HTTP $status"
  python3 -c 'import html, re, sys
page = sys.stdin.read()
reasons = re.findall("(?s)(An error occurred at line.*?)Stacktrace", page) or re.findall("(?s)<b>Message</b>(.*?)</p>", page)
print(html.unescape(reasons[0]) if reasons else "")' <<<"$page"
  exit 1
fi
echo "$page"
for id in $(crm_mon --output-as=xml | sed -n 's/.*<resource id="\([^"]*\)" resource_agent="[^"]*:IPaddr.*/\1/p'); do
  [ "$(crm_resource --resource "$id" --get-parameter ip)" != {vip.web} ] ||
    echo "at: $(crm_resource --resource "$id" --locate --quiet)"
done
