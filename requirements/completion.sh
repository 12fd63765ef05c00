# shellcheck shell=bash
# Completes the collection's playbooks and their options after ansible-playbook, in bash and zsh. Any other word is
# completed as a file name. .venv/bin/activate loads this file, and sets _quorum_kubeadm_root.

# Prints the completions of the word $3. $1 is the command before it, and $2 is the previous word.
_quorum_kubeadm_words() {
    # shellcheck disable=SC2154 # unassigned - activate sets the root
    COMMAND=$1 PREVIOUS=$2 WORD=$3 awk '
        function offer(word) { if (substr(word, 1, length(ENVIRON["WORD"])) == ENVIRON["WORD"]) print word }
        /^#/ { next }
        ENVIRON["PREVIOUS"] == "-e" || ENVIRON["PREVIOUS"] == "--extra-vars" {
            if (index(ENVIRON["COMMAND"], " " $1 " ")) for (field = 2; field <= NF; field++) offer($field)
            next
        }
        # An empty word may be the start of any other playbook, or the value of an option such as -i.
        ENVIRON["WORD"] != "" && ENVIRON["PREVIOUS"] != "-i" && ENVIRON["COMMAND"] !~ / quorum\.kubeadm\./ { offer($1) }
    ' "$_quorum_kubeadm_root/requirements/completion-words" 2>/dev/null
}

_quorum_kubeadm_bash() {
    # COMP_WORDS splits name=value into three words, so this reads the line itself.
    local line=${COMP_LINE:0:COMP_POINT} completion
    local word=${line##* }
    local command=${line%"$word"}
    local trimmed=${command%"${command##*[! ]}"}
    COMPREPLY=()
    for completion in $(_quorum_kubeadm_words "$command" "${trimmed##* }" "$word"); do
        # bash replaces only what follows the equals sign.
        [[ $word != *=* || $COMP_WORDBREAKS != *=* ]] || completion=${completion#*=}
        COMPREPLY+=("$completion")
    done
    # bash 3.2 has no compopt.
    [[ ${COMPREPLY[0]-x} != *= && -n ${COMPREPLY[0]-x} ]] || compopt -o nospace 2>/dev/null
    return 0
}

# shellcheck disable=SC2154 # unassigned - zsh sets words, CURRENT and PREFIX
_quorum_kubeadm_zsh() {
    local completion result=1
    for completion in $(_quorum_kubeadm_words "${LBUFFER%"$PREFIX"}" "${words[CURRENT - 1]}" "$PREFIX"); do
        case $completion in
        *=) compadd -Q -S "" -- "$completion" ;;
        *) compadd -Q -- "$completion" ;;
        esac
        result=0
    done
    [ "$result" = 0 ] || _files
}

if [ -n "${BASH_VERSION:-}" ]; then
    # Some builds of bash have no completion.
    complete -o default -F _quorum_kubeadm_bash ansible-playbook 2>/dev/null || true
elif command -v compdef >/dev/null; then
    compdef _quorum_kubeadm_zsh ansible-playbook
fi
