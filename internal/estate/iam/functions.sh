# application NAME DESCRIPTION finds or creates an application. If an estate in another project
# has taken the name, it gets the start of the project's ID as a suffix, and keeps that.
application() {
  NEW= PLAIN=$1 SUFFIXED=$1-${PROJECT%%-*}
  look_up "$SUFFIXED"
  if [ -z "$APP" ]; then
    look_up "$1"
    if [ "$ELSEWHERE" ] && [ -z "$HERE" ]; then
      NAME=$SUFFIXED APP= POLICY= ELSEWHERE=
    fi
  fi
  [ -z "$ELSEWHERE" ] || fail "the policy $NAME has rights in the project $ELSEWHERE, which this script would take away;" \
    "move those rules to a policy with another name"
  [ -z "$APP" ] || return 0
  APP=$(scw iam application create name="$NAME" description="$2" tags.0=bastide -o template='{{ .ID }}')
  NEW='created it, '
}

# look_up NAME sets APP and POLICY. HERE and ELSEWHERE say in which projects that policy gives rights.
look_up() {
  NAME=$1 POLICY= HERE= ELSEWHERE=
  ALL=$(scw iam application list name="$NAME" -o template='{{ .ID }} {{ .Name }}')
  pick "$NAME"
  APP=$ID
  [ "$APP" ] || return 0
  ALL=$(scw iam policy list application-ids.0="$APP" -o template='{{ .ID }} {{ .Name }}')
  pick "$NAME"
  POLICY=$ID
  [ "$POLICY" ] || return 0
  ALL=$(scw iam rule list "$POLICY" -o template='{{ with .ProjectIDs }}{{ range . }}{{ . }} {{ end }}{{ end }}')
  for ID in $ALL; do
    if [ "$ID" = "$PROJECT" ]; then HERE=$ID; else ELSEWHERE=$ID; fi
  done
}

# policy RULE... gives the application these rights. A deleted application leaves its policy behind.
policy() {
  if [ "$POLICY" ]; then
    set_rules "$@"
    return
  fi
  ALL=$(scw iam policy list policy-name="$NAME" -o template='{{ if .NoPrincipal }}{{ .ID }} {{ .Name }}{{ end }}')
  pick "$NAME"
  if [ "$ID" ]; then
    scw iam rule update "$ID" "$@" >/dev/null
    scw iam policy update "$ID" application-id="$APP" >/dev/null
    NEW="${NEW}set its permissions"
  else
    scw iam policy create name="$NAME" application-id="$APP" description="rights of $NAME" tags.0=bastide "$@" >/dev/null
    NEW="${NEW}gave it a new policy"
  fi
}

# set_rules RULE... replaces the rules of POLICY. An estate of this name in another region
# shares the application, so its rights and the rule for that region's secrets stay.
set_rules() {
  # Setting the rules would drop a denial, or keep it as a grant. An scw before 2.65.2 shows one only with --debug.
  ALL=$(scw iam rule list "$POLICY" -o json --debug 2>&1) || fail "the rules of the policy $NAME could not be read"
  case $ALL in *'"deny":true'* | *'"deny": true'*)
    NEW="${NEW}did NOT set its permissions (its policy has a deny rule; move that to a policy with another name)"
    return
    ;;
  esac
  CONDITIONS=$(scw iam rule list "$POLICY" -o template='{{ .Condition }}')
  # Setting the rules would drop a condition that was added by hand, such as on the caller's address.
  BY_HAND=$CONDITIONS WANTED=$* KEPT=
  # One that only names secrets is ours, unless the new rules would then read all secrets.
  case $WANTED in
  *.condition=*) OPENS= ;;
  *=SecretManagerSecretAccess* | *=SecretManagerFullAccess*) OPENS=yes ;;
  *) OPENS= ;;
  esac
  if [ -z "$OPENS" ]; then
    BY_HAND=$(printf '%s\n' "$CONDITIONS" |
      sed -E '/^resource\.locality\.startsWith\("[a-z-]+"\) && \((resource\.name( == "[^"]*"|\.startsWith\("[^"]*"\))( \|\| )?)+\)$/d')
  fi
  case $BY_HAND in *[![:space:]]*)
    NEW="${NEW}did NOT set its permissions (its rules have a condition, so compare them with this script)"
    return
    ;;
  esac
  LAST=${WANTED##* rules.}
  LAST=${LAST%%.*}
  while IFS= read -r CONDITION; do
    PLACE=$(printf '%s\n' "$CONDITION" | cut -s -d '"' -f 2)
    case $PLACE in '' | "$REGION") continue ;; esac
    LAST=$((LAST + 1))
    set -- "$@" "rules.$LAST.project-ids.0=$PROJECT" "rules.$LAST.condition=$CONDITION" \
      "rules.$LAST.permission-set-names.0=SecretManagerSecretAccess"
    KEPT="$KEPT, kept its rule for $PLACE"
  done <<END
$CONDITIONS
END
  ALL=$(scw iam rule list "$POLICY" -o template='{{ if not .Condition }}{{ if .OrganizationID }}organization-id={{ .OrganizationID }}
    {{- else }}project-ids.0={{ end }}{{ range .PermissionSetNames }} {{ . }}{{ end }}{{ end }}')
  while read -r SCOPE SETS; do
    COUNT=0
    for SET in $SETS; do
      case "$WANTED " in *"=$SET "*) continue ;; esac
      find_namesake
      [ "$NAMESAKE" ] || continue
      if [ "$COUNT" = 0 ]; then
        LAST=$((LAST + 1))
        [ "$SCOPE" != project-ids.0= ] || SCOPE=$SCOPE$PROJECT
        set -- "$@" "rules.$LAST.$SCOPE"
      fi
      set -- "$@" "rules.$LAST.permission-set-names.$COUNT=$SET"
      COUNT=$((COUNT + 1))
      KEPT="$KEPT, kept $SET for $NAMESAKE"
    done
  done <<END
$ALL
END
  scw iam rule update "$POLICY" "$@" >/dev/null
  NEW="${NEW}set its permissions$KEPT"
}

# deny SET takes a permission set from the application. The rule has a policy of its own, so that
# an scw or an account that rejects it leaves the rights alone, and an older script leaves the rule.
deny() {
  DENIAL=$NAME-deny
  ALL=$(scw iam policy list policy-name="$DENIAL" \
    -o template='{{ .ID }} {{ .Name }}{{ if not .NoPrincipal }} of {{ .ApplicationID }}{{ end }}')
  pick "$DENIAL of $APP"
  [ "$ID" ] || pick "$DENIAL"
  if write_denial rules.0.deny=true rules.0.project-ids.0="$PROJECT" rules.0.permission-set-names.0="$1" >/dev/null; then
    NEW="$NEW, denied it $1"
  else
    NEW="$NEW, could NOT write the rule that denies it $1"
    echo "warning: the key of $NAME works without the rule that denies it $1; to add that, use scw 2.65.2" \
      "or later, correct the error above, and run this again" >&2
  fi
}

write_denial() {
  if [ "$ID" ]; then
    scw iam rule update "$ID" "$@" && scw iam policy update "$ID" application-id="$APP"
  else
    scw iam policy create name="$DENIAL" application-id="$APP" description="denials of $NAME" tags.0=bastide "$@"
  fi
}

# find_namesake sets NAMESAKE if another region has a stored key of an estate of this name, or does not answer.
find_namesake() {
  [ -z "$SEARCHED" ] || return 0
  SEARCHED=yes
  if ! STORED=$(scw secret secret list region=all project-id="$PROJECT" -o template='{{ .Region }} {{ .Description }}' </dev/null); then
    NAMESAKE='an estate that another region may have'
    return
  fi
  # "all" lacks Milan, which is not open to every account.
  STORED="$STORED
$(scw secret secret list region=it-mil project-id="$PROJECT" -o template='it-mil {{ .Description }}' </dev/null 2>/dev/null || true)"
  while read -r PLACE ABOUT; do
    case ${ABOUT#"API key of $ESTATE-"} in "$ABOUT") ;; backup | maintain | storage | cloud-controller)
      [ "$PLACE" = "$REGION" ] || NAMESAKE="the estate in $PLACE"
      ;;
    esac
  done <<END
$STORED
END
}

# shown_key DAYS prints a new key, unless the application has one that lasts.
shown_key() {
  life "$1"
  lasting
  if [ "$LASTING" ]; then
    made "kept its API key (--new-key creates another)"
    return
  fi
  create_key
  made "created a new API key, shown above"
}

# stored_key DAYS SECRET puts a new key into Secret Manager, unless the one there lasts.
# The description of a version is its access key.
stored_key() {
  life "$1"
  WHERE='The secrets are in Scaleway Secret Manager, and bastide up reads the keys from there.'
  ALL=$(scw secret secret list name="$2" project-id="$PROJECT" region="$REGION" -o template='{{ .ID }} {{ .Name }}')
  pick "$2"
  SECRET=$ID
  if [ "$SECRET" ]; then
    ALL=$(scw secret version list "$SECRET" status.0=enabled region="$REGION" -o template='{{ .Revision }} {{ .Description }}')
    STORED=$(printf '%s\n' "$ALL" | sort -n | tail -n 1)
    lasting
    for ACCESS in $LASTING; do
      if [ "$ACCESS" = "${STORED#* }" ]; then
        made "kept its API key, which is in the secret $2"
        return
      fi
    done
  else
    # bastide destroy finds the secret by this description.
    SECRET=$(scw secret secret create name="$2" project-id="$PROJECT" region="$REGION" tags.0=bastide \
      description="API key of $PLAIN" -o template='{{ .ID }}') ||
      fail "the secret $2 could not be created; if you deleted one of that name in the last seven days, recover it in Scaleway's console"
  fi
  KEY=$(create_key -o json)
  ACCESS=$(printf '%s\n' "$KEY" | sed -n 's/.*"access_key": *"\([A-Z0-9]*\)".*/\1/p')
  if ! printf '%s\n' "$KEY" | scw secret version create "$SECRET" region="$REGION" description="$ACCESS" data=@/dev/stdin >/dev/null; then
    scw iam api-key delete "$ACCESS" >/dev/null
    fail "the new key of $NAME could not be stored, so it was deleted"
  fi
  made "stored a new API key in the secret $2"
}

# life DAYS sets LIFE to the seconds that a new key lives. It stays a little below the
# organization's limit, because this machine's clock may be ahead.
life() {
  LIFE=$(($1 * 86400))
  MOST=$((LIMIT - (LIMIT < 36000 ? LIMIT / 10 : 3600)))
  if [ "$LIMIT" -gt 0 ] && [ "$LIFE" -gt "$MOST" ]; then
    LIFE=$MOST
    SPAN="$((LIMIT / 86400)) days"
    [ "$LIMIT" -ge 172800 ] || SPAN="$((LIMIT / 60)) minutes"
    LIMITED="Your organization limits new keys to $SPAN."
  fi
}

create_key() {
  scw iam api-key create application-id="$APP" default-project-id="$PROJECT" description="$NAME" expires-at="+${LIFE}s" "$@" ||
    fail "no key was created for $NAME; if your organization allows only shorter lives, add --days DAYS to bastide iam"
}

# lasting sets LASTING to the application's keys that last for 31 more days, or for half of
# both their own life and a new key's. So it keeps no key that bastide status warns of.
lasting() {
  LASTING=
  [ "$NEW_KEY" = false ] || return 0
  NOW=$(date +%s)
  ALL=$(scw iam api-key list bearer-id="$APP" \
    -o template='{{ .AccessKey }} {{ with .CreatedAt }}{{ .Unix }}{{ else }}0{{ end }} {{ with .ExpiresAt }}{{ .Unix }}{{ end }}')
  while read -r ACCESS BEGAN ENDS; do
    [ "$ACCESS" ] || continue
    if [ "$ENDS" ]; then
      LEFT=$((ENDS - NOW))
      [ $((LEFT >= 31 * 86400 || (2 * LEFT >= LIFE && 2 * LEFT >= ENDS - BEGAN))) = 1 ] || continue
    fi
    LASTING="$LASTING $ACCESS"
  done <<END
$ALL
END
}

# pick NAME sets ID from the line of ALL with exactly this name. Filters may also find longer names.
pick() {
  ID=
  while read -r FOUND CALLED; do
    [ "$CALLED" = "$1" ] || continue
    [ -z "$ID" ] || fail "both $ID and $FOUND have the name $1; rename one of them"
    ID=$FOUND
  done <<END
$ALL
END
}

made() { MADE=$(printf '%s\n  %s: %s, and %s' "$MADE" "$NAME" "$NEW" "$1"); }

# summarize prints what the script has done.
summarize() {
  printf 'done: the script has set up these IAM applications:%s\n' "$MADE"
  [ -z "$WHERE" ] || printf '%s\n' "$WHERE"
  [ -z "$LIMITED" ] || printf '%s\n' "$LIMITED"
}

fail() { printf 'error: %s\n' "$*" >&2; exit 1; }

NAME= MADE= WHERE= LIMITED= NAMESAKE= SEARCHED=
trap '[ $? = 0 ] || printf "stopped%s; correct the error above and run this again%s\n" "${NAME:+ at $NAME}" "${MADE:+. These are done:$MADE}" >&2' EXIT

# scw calls nothing without an organization. If none is set, any ID will do to ask for the project's.
ORGANIZATION=${SCW_DEFAULT_ORGANIZATION_ID:-$(scw config get default-organization-id 2>/dev/null || true)}
case $ORGANIZATION in
????????-????-????-????-????????????) ;;
*)
  ORGANIZATION=$(SCW_DEFAULT_ORGANIZATION_ID=$PROJECT scw account project get project-id="$PROJECT" -o template='{{ .OrganizationID }}') ||
    fail "the project $PROJECT could not be read; if your key only lacks that right, set SCW_DEFAULT_ORGANIZATION_ID"
  export SCW_DEFAULT_ORGANIZATION_ID="$ORGANIZATION"
  ;;
esac

# An organization can limit the life of new keys. LIMIT is in seconds, and 0 for none.
LIMIT=$(scw iam security-settings get organization-id="$ORGANIZATION" \
  -o template='{{ with .MaxAPIKeyExpirationDuration }}{{ .Seconds }}{{ end }}' 2>/dev/null) ||
  echo "warning: your organization's limit on the life of keys could not be read, so none is assumed" >&2
case $LIMIT in '' | *[!0-9]*) LIMIT=0 ;; esac
