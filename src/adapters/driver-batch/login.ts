// Gives a job what a login on its host has. The batch systems cannot: PBS and Grid Engine start no
// bash, and dash drops the functions that Slurm passes on. Both scripts are for bash 4.2.
// Their `$0` is DIRECTORY/bash, in a private directory: a profile may replace the other arguments,
// and may read the shell's name from this one.

/** Runs in a login shell, and saves its functions and variables. Functions may need `extglob`. */
export const loginScript = `
{ builtin declare -f; builtin shopt -p extglob; } >|"\${0%/*}/functions"
/usr/bin/env -0 >|"\${0%/*}/variables"
`;

/**
 * Adds the saved login to the job's environment, and becomes the command in its arguments.
 * The job's variables win, because they describe its resources. Only a search path that lacks some
 * of the login's directories is extended.
 *
 * Functions that are not exported, such as `conda`, reach the command's own bash through BASH_ENV.
 * That file then hands over to the site's BASH_ENV, which Lmod sets.
 */
export const enterScript = `
b_local=\${0%/*} b_others=()

b_has_all() {
  local IFS=: b_each b_list
  read -r -a b_list <<<"$2"
  for b_each in "\${b_list[@]}"; do [[ :$1: == *:"$b_each":* ]] || return 1; done
}

if [ ! -s "$b_local/variables" ]; then
  echo "blanket: the job lacks its login environment, because 'bash -l' on $HOSTNAME ended early or took a minute; check your profile." >&2
  : >"$b_local/variables"
  echo 'shopt -u extglob' >"$b_local/functions"
fi
while IFS= read -r -d '' b_entry; do
  b_name=\${b_entry%%=*} b_value=\${b_entry#*=}
  case $b_name in
  _ | PWD | OLDPWD | SHLVL | SHELLOPTS | BASHOPTS) ;;
  '' | -*) ;;
  [0-9]* | *[!A-Za-z0-9_]*) b_others+=("$b_entry") ;;
  PATH | LD_LIBRARY_PATH)
    b_has_all "\${!b_name}" "$b_value" || export "$b_name=$b_value\${!b_name:+:\${!b_name}}"
    ;;
  *) if [ -n "\${!b_name+set}" ]; then export "$b_name"; else export "$b_entry"; fi ;;
  esac
done <"$b_local/variables" 2>/dev/null

{
  printf 'shopt -s extglob; . %q; unset BASH_ENV\\n' "$b_local/functions"
  if [ -n "$BASH_ENV" ]; then
    printf 'export BASH_ENV=%q; [ ! -f "$BASH_ENV" ] || . "$BASH_ENV"\\n' "$BASH_ENV"
  fi
  for b_each in "\${MODULESHOME-/usr/share/modules}/init/bash" /etc/profile.d/{modules,lmod}.sh; do
    [ ! -f "$b_each" ] || printf 'declare -F module >/dev/null || . %q >/dev/null\\n' "$b_each"
  done
} >"$b_local/bash-env"
export BASH_ENV=$b_local/bash-env
exec "$@" \${b_others:+/usr/bin/env "\${b_others[@]}"}
`;
