// Implements `panal completion`. The scripts call `panal __complete`, so they always match the installed
// version.
#include <cstdio>

#include "cli/system/commands.h"

namespace panal::cli {
namespace {

// Readline treats `alpine:3` as two words and replaces only the last one.
constexpr std::string_view kBash = R"sh(_panal() {
  local line=${COMP_LINE:0:COMP_POINT} words word
  read -ra words <<< "$line"
  [[ $line != *[[:blank:]] ]] || words+=("")
  word=${words[-1]}
  mapfile -t COMPREPLY < <(panal __complete "${words[@]:1}" 2> /dev/null)
  [[ ${COMPREPLY[0]} != *= ]] || compopt -o nospace
  [[ $word == "${COMP_WORDS[COMP_CWORD]}" ]] || COMPREPLY=("${COMPREPLY[@]#"${word%"${word##*[:=]}"}"}")
}
complete -o default -F _panal panal
)sh";

// zsh runs a file in $fpath as the function's body. When the file is sourced instead, it only registers the
// function.
constexpr std::string_view kZsh = R"sh(#compdef panal
_panal() {
  local -a following
  following=(${(f)"$(panal __complete "${(@)words[2,CURRENT]}" 2> /dev/null)"})
  if (( $#following )); then compadd -a following; else _files; fi
}
if [[ $funcstack[1] == _panal ]]; then _panal "$@"; else compdef _panal panal; fi
)sh";

constexpr std::string_view kFish = R"sh(complete -c panal -n 'test (count (commandline -opc)) -lt 3' -f
complete -c panal -a '(panal __complete (commandline -opc)[2..-1] "$(commandline -ct)" 2> /dev/null)'
)sh";

}  // namespace

Result<int> print_completion(Session& session) {
  const std::string& shell = session.args.positional[0];
  std::string text(shell == "bash" ? kBash : shell == "zsh" ? kZsh : shell == "fish" ? kFish : "");
  if (text.empty())
    return fail(Code::kInvalid, "completion is available for bash, zsh and fish, but not for " + shell);
  // The script must complete the name under which this program was started, such as "docker".
  constexpr std::string_view kProgramPlaceholder = "panal";
  for (size_t position = 0; (position = text.find(kProgramPlaceholder, position)) != text.npos;
       position += session.program.size())
    text.replace(position, kProgramPlaceholder.size(), session.program);
  std::fputs(text.c_str(), stdout);
  return 0;
}

}  // namespace panal::cli
