modules=$(echo "$modules" | sed 's/ dlm gfs2//')
