BEGIN { FS = "\t" }
{ print $1 ": " $3 " of " $2 " reads match the reference"; total += $2 }
END { print total " reads in " NR " samples" }
