// The shell program that calls one function of an acme.sh provider. Its arguments are the provider, "add" or
// "rm", and the record's name and value. The credentials are in the environment.
//
// It replaces the helpers of acme.sh that would evaluate a credential as code, or pass it in the arguments of
// a process, which every user of the host can read.
#pragma once

namespace panal {

constexpr const char* kAcmeShMountPoint = "/acme.sh";
// The exit statuses that name a cause.
constexpr int kDnsScriptUnreachable = 69, kDnsScriptDenied = 77;

constexpr const char* kDnsScriptDriver = R"sh(
panal_provider=$1 panal_action=$2 panal_name=$3 panal_value=$4
exec 3>&1 2>&1 > /dev/null < /dev/null
set -f --
. /acme.sh/acme.sh
NO_TIMESTAMP=1 USER_AGENT=$DEFAULT_USER_AGENT HTTP_HEADER=/tmp/response-headers
_inithttp() { _ACME_CURL=panal_curl; }

# The originals interpret backslashes, which would corrupt a credential or hide it from the redaction.
__red() { printf %s "$1"; }
echo() { printf '%s\n' "$*"; }

_save_conf() { printf %s "$3" > "/tmp/saved-$2"; }
_read_conf() { [ ! -s "/tmp/saved-$2" ] || cat "/tmp/saved-$2"; }
_clear_conf() { : > "/tmp/saved-$2"; }

panal_stop() { echo "$1" >&3; kill -USR1 $$; exec sleep 10; }

# Some scripts search a response for the zone forever. They then repeat one or two comparisons.
_contains() {
  case "$2 $1" in
    "$panal_last" | "$panal_previous") panal_repeats=$((panal_repeats + 1)) ;;
    *) panal_previous=$panal_last panal_last="$2 $1" panal_repeats=0 ;;
  esac
  [ "$panal_repeats" -lt 300 ] || panal_stop "stopped an endless search for the zone"
  echo "$1" | grep -- "$2" > /dev/null 2>&1
}

# Moves the headers, the body and the URL, which comes last, to files. Keeps the outcome of the request.
panal_curl() (
  # Some scripts repeat a rejected request forever.
  read -r count < /tmp/request-count
  [ "$count" -lt 100 ] || panal_stop "stopped after 100 requests"
  echo $((count + 1)) > /tmp/request-count
  : > /tmp/request-headers
  left=$#
  while [ "$left" -gt 1 ]; do
    case $1 in
      -H) echo "$2" >> /tmp/request-headers; taken=2 ;;
      --data) printf %s "$2" > /tmp/request-body; set -- "$@" --data-binary @/tmp/request-body; taken=2 ;;
      *) set -- "$@" "$1"; taken=1 ;;
    esac
    shift "$taken"
    left=$((left - taken))
  done
  echo "$1" | sed 's/[\\"]/\\&/g; s/.*/url = "&"/' > /tmp/request-url
  shift
  [ -n "$ACME_HTTP_NO_REDIRECTS" ] || set -- "$@" --location
  reply=$(curl --silent --show-error --globoff --proto =http,https --connect-timeout 20 --max-time 90 \
    --dump-header "$HTTP_HEADER" --write-out ' %{http_code}' -H @/tmp/request-headers -K /tmp/request-url "$@")
  status=$?
  printf '%s %.32768s\n' "${reply##* }" "${reply% *}" > /tmp/last-response
  printf %s "${reply% *}"
  exit "$status"
)

# Prints the bytes of the hexadecimal text $1, padded with zeros to $3 bytes, and each XORed with $2.
panal_xor() (
  rest=$1 count=0
  while [ -n "$rest" ] || [ "$count" -lt "$3" ]; do
    rest=${rest:-00}
    byte=$((0x${rest%"${rest#??}"} ^ $2))
    printf "\\$((byte / 64))$((byte / 8 % 8))$((byte % 8))"
    rest=${rest#??} count=$((count + 1))
  done
)

# RFC 2104 for SHA-1 and SHA-256, because openssl takes an HMAC key only as an argument.
_hmac() (
  key=$2
  case $key in '' | *[!0-9a-fA-F]*) exit 1 ;; esac
  [ $((${#key} % 2)) = 0 ] || exit 1
  [ ${#key} -le 128 ] || key=$(panal_xor "$key" 0 0 | _digest "$1" hex)
  { panal_xor "$key" 0x5c 64; { panal_xor "$key" 0x36 64; cat; } | openssl dgst "-$1" -binary; } |
    if [ -n "$3" ]; then _digest "$1" hex; else openssl dgst "-$1" -binary; fi
)

! command -v oathtool || oathtool() { echo "$3" | command oathtool "$1" "$2" -; }

# The script would delete all TXT records of the name, including those of other ACME clients.
nsupdate() { sed "s/^update delete .* txt\$/& \"$panal_value\"/" | command nsupdate "$@" >&3; }

echo 0 > /tmp/request-count
trap : USR1
. "/acme.sh/dnsapi/dns_$panal_provider.sh" # This may already send requests.
"dns_${panal_provider}_$panal_action" "$panal_name" "$panal_value" &
wait $!
panal_status=$?

# Most scripts do not print the provider's explanation, and some report success whatever the response is.
read -r panal_code panal_rest < /tmp/last-response
case $panal_code in [1-5]??) printf 'HTTP ' >&3; cat /tmp/last-response >&3 ;; esac
case $panal_code in
  000 | 5??) exit 69 ;;
  401 | 403) exit 77 ;;
esac
[ "$panal_status" = 0 ]
)sh";

}  // namespace panal
