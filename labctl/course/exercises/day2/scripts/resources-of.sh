# Prints the ids of the resources whose agent has this type, also from a template.
resources_of() {
  crm_mon --output-as=xml --inactive --include=none,resources |
    sed -n 's/.*<resource id="\([^":]*\)[^"]*" resource_agent="[^"]*:'"$1"'".*/\1/p' | sort -u
}
