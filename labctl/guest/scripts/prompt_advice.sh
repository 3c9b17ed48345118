# shellcheck shell=bash
# Written by labctl: advice at the prompt when a command of the course's slides does not work on this node.
# It replaces no command and changes no exit code. labctl appends the rules.
[ -n "${BASH_VERSION-}" ] || return 0

_labctl_patterns=() _labctl_conditions=() _labctl_messages=()

# _labctl_rule CONDITION PATTERN MESSAGE
# CONDITION: missing (PATTERN matches a program's name), failed, inactive:UNIT (failed, too), or always.
_labctl_rule() {
    _labctl_conditions+=("$1") _labctl_patterns+=("$2") _labctl_messages+=("$3")
}

# bash(1), COMMAND EXECUTION
command_not_found_handle() {
    local index
    printf 'bash: %s: command not found\n' "$1" >&2
    for index in "${!_labctl_patterns[@]}"; do
        if [[ ${_labctl_conditions[index]} == missing && $1 =~ ^(${_labctl_patterns[index]})$ ]]; then
            printf '%s\n' "${_labctl_messages[index]}" >&2
        fi
    done
    return 127
}

# _labctl_applies CONDITION PATTERN COMMAND-LINE STATUS
_labctl_applies() {
    local before='(^|[^[:alnum:]_./-])' after='($|[^[:alnum:]_.-])' remote='(^|[^[:alnum:]_-])ssh '
    [[ $3 =~ $before($2)$after ]] || return 1
    case $1 in
        missing) # in this shell, command_not_found_handle has spoken; another node has the same programs
            local name=${BASH_REMATCH[2]}
            [[ $4 == 127 && $3 =~ $remote ]] && ! command -v "$name" >/dev/null
            ;;
        failed) [[ $4 != 0 ]] ;;
        inactive:*) [[ $4 != 0 ]] && ! systemctl is-active --quiet "${1#*:}" ;;
        *) true ;;
    esac
}

_labctl_advise() {
    local status=$? number='\#' previous=${_labctl_number-} line index
    _labctl_number=${number@P} # grows with each command, but not with an empty line
    if [[ $previous && $previous != "$_labctl_number" ]]; then
        line=$(HISTTIMEFORMAT='' history 1)
        for index in "${!_labctl_patterns[@]}"; do
            if _labctl_applies "${_labctl_conditions[index]}" "${_labctl_patterns[index]}" "$line" "$status"; then
                printf '%s\n' "${_labctl_messages[index]}" >&2
            fi
        done
    fi
    return "$status"
}

# First, while $? is still that of the user's command.
[[ ${PROMPT_COMMAND-} == *_labctl_advise* ]] || PROMPT_COMMAND="_labctl_advise${PROMPT_COMMAND:+;$PROMPT_COMMAND}"
