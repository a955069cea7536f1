"""The test of the backup services: commands for three machines, in `manual.checked`'s form."""

ALL = "db1 db2 db3"

# `backup` runs the service and prints its log, which is complete only after journald has caught up. `due` makes the
# next run take a backup. `settings` takes a format of printf. `eventually` retries a command line 120 times.
INSTALL = r"""
apt-get install --yes ./*.deb openssl
log() { journalctl --sync && journalctl --quiet --output cat --identifier raftd-backup; }
backup() { local n=$(log | wc -l) e=0; systemctl start raftd-backup || e=$?; log | tail -n +$((n + 1)); return $e; }
settings() { printf "$1" >/etc/raftd/backup.env; }
admin() { raftctl "$@" --token-file /var/lib/raftd/cluster-*/operator-token --insecure; }
due() { admin backup --unschedule; }
healthy() { admin health --wait 60s; }
edit() { jq ". + $1" /etc/raftd/raftd.json >~/new.json && cat ~/new.json >/etc/raftd/raftd.json; }
configure() { edit "$1" && systemctl restart raftd && healthy; }
count() { raftctl backups --repo "$1" --output json | jq '.backups | length'; }
eventually() { for _ in {1..120}; do eval "$1" && return; sleep 0.5; done; false; }
export RCLONE_CONFIG=/etc/raftd/rclone.conf

systemctl is-enabled raftd-backup.timer
systemctl is-active raftd-backup.timer
: the steps decide when the service runs
systemctl stop raftd-backup.timer
stat --format '%U:%G %a' /etc/raftd/backup.env  # root:raftd 640
stat --format '%U:%G %a' /etc/raftd/rclone.conf  # root:raftd 640
systemctl show --property TimeoutStartUSec raftd-backup  # 6h

: without a repository the service does nothing, and logs nothing
backup
test -z "$(journalctl --quiet --unit raftd-backup.service)"
"""

FOLDER = r"""
raftctl put greeting hello
head -c 3000000 /dev/urandom >heap && raftctl heap put model heap
echo RAFTCTL_REPO=/var/backups/raftd >>/etc/raftd/backup.env
! backup  # install -d -o raftd
install -d -o raftd -g raftd -m 700 /var/backups/raftd
backup
backup  # skipped
test "$(count /var/backups/raftd)" = 1

: files as editors save them
settings '\xef\xbb\xbfRAFTCTL_REPO = "/var/backups/raftd" \r\n\r\n export BACKUP_EVERY=2h # comment\r\n'
due && backup
test "$(count /var/backups/raftd)" = 2
: the node caches its status for 500 ms, and the job has read it before the backup
eventually 'admin status --output json | jq --exit-status .backups.interval'  # 7200
printf 'RAFTCTL_REPO=/var/backups/raftd\r\nBACKUP_KEEP_LAST=1\r\nBACKUP_KEEP_DAYS=0' | iconv -t UTF-16 >utf16
cat utf16 >/etc/raftd/backup.env
due && backup
test "$(count /var/backups/raftd)" = 1

: without pruning the retention is ignored
settings 'RAFTCTL_REPO=/var/backups/raftd\nBACKUP_KEEP_LAST=1\nBACKUP_KEEP_DAYS=0\nBACKUP_PRUNE=false\n'
printf 'BACKUP_ALLOW_MISSING_CONTENTS=true\nRAFTCTL_STALL_TIMEOUT=5m' >>/etc/raftd/backup.env
due && backup
test "$(count /var/backups/raftd)" = 2

: mistakes fail the service and are named
settings 'RAFTCTL_REPO=/var/backups/raftd\nBACKUP_PRUNE=no' && ! backup  # must be true or false
settings 'RAFTCTL_REPOSITORY=/var/backups/raftd' && ! backup  # RAFTCTL_REPOSITORY, which is not a setting
settings '\n/var/backups/raftd' && ! backup  # line 2 of /etc/raftd/backup.env is not NAME=VALUE
settings 'RAFTCTL_REPO="/var/backups/raftd' && ! backup  # unbalanced quotes
settings 'RAFTCTL_REPO=bucket/path' && ! backup  # absolute path
settings 'RAFTCTL_REPO=/var/tmp' && ! backup  # is temporary
settings 'RAFTCTL_REPO=/root/backups' && ! backup  # may not write
settings 'RAFTCTL_REPO=/var/backups/raftd\nBACKUP_EVERY=hourly' && ! backup  # hourly
settings 'RAFTCTL_REPO=unknown:path' && due && ! backup  # rclone
chmod 600 /etc/raftd/rclone.conf && ! backup  # cannot read /etc/raftd/rclone.conf
chmod 640 /etc/raftd/rclone.conf
"""

# WebDAV stands in for a bucket: Debian 12's rclone cannot serve S3.
SERVE_BUCKET = """
mkdir /srv/bucket
systemd-run --unit bucket rclone serve webdav --addr 10.0.0.1:8080 /srv/bucket
timeout 60 sh -c 'until rclone lsf --webdav-url http://10.0.0.1:8080 :webdav:; do sleep 0.5; done'
"""

REMOTE = r"""
rclone config create remote webdav url=http://10.0.0.1:8080
settings 'RAFTCTL_REPO=remote:raftd\n'
address=$(hostname -I | cut -d ' ' -f 1)
configure '{"cluster-host": "0.0.0.0", "http-host": "0.0.0.0", "advertise-addr": "'$address':7001"}'
"""

JOIN = """
systemctl stop raftd && rm -r /var/lib/raftd/cluster-*
configure '{"join": "10.0.0.1:7001"}'
"""

CLUSTER_TLS = """
install -o raftd -m 600 cluster.pem /etc/raftd/
export RAFTCTL_CA=/etc/raftd/cluster.pem
edit '{"cluster-ca": "/etc/raftd/cluster.pem"}' && systemctl restart raftd
"""

TOKENS_IN_PLAIN_TEXT = """
admin token create alice --admin >alice.token
due && ! backup  # plain text
echo BACKUP_INSECURE=true >>/etc/raftd/backup.env && backup
test "$(count remote:raftd)" = 2
sed -i /BACKUP_INSECURE/d /etc/raftd/backup.env
"""

OWN_CERTIFICATE = """
raftctl cert issue --ca cluster.pem --name db3 --names 10.0.0.3 db3.pem && install -o raftd -m 600 db3.pem /etc/raftd/
configure '{"http-cert": "/etc/raftd/db3.pem"}'
due && backup
test "$(count remote:raftd)" = 4
"""

OWN_TOKEN = r"""
due
systemctl stop raftd
! backup
install -o raftd -m 600 alice.token /etc/raftd/backup.token
settings 'RAFTCTL_REPO=remote:raftd\nRAFTCTL_ENDPOINTS=10.0.0.2:7001\nRAFTCTL_TOKEN_FILE=/etc/raftd/backup.token'
backup
test "$(count remote:raftd)" = 5
"""

TIMER = r"""
due
mkdir /etc/systemd/system/raftd-backup.timer.d
printf '[Timer]\nOnActiveSec=1\nRandomizedDelaySec=0' >/etc/systemd/system/raftd-backup.timer.d/soon.conf
systemctl daemon-reload && systemctl start raftd-backup.timer
eventually 'test "$(count remote:raftd)" = 6'
systemctl start raftd-backup
raftctl verify --repo remote:raftd
"""

FOLLOW = """
! systemctl is-active raftd-backup-follow
echo BACKUP_INTERVAL=1s >>/etc/raftd/backup.env
systemctl enable --now raftd-backup-follow
"""

# `shipped` writes a key, and waits until the repository has it. `shipper` waits until the status names that machine.
# The status is degraded, since db1 is down.
SHIPPED = """
has() { raftctl export --from remote:raftd --latest --only keys --prefix "$1" | grep "$1"; }
shipped() { admin put "$1" value && eventually "has $1"; }
shipper() { eventually "admin status | grep 'shipped by $1'"; }
shipped first
shipper db2
"""

TAKEOVER = """
systemctl stop raftd-backup-follow
shipped second
shipper db3
"""

STEPS: list[tuple[str, str]] = [
    (ALL, INSTALL),
    ("db1", FOLDER),
    ("db1", SERVE_BUCKET),
    (ALL, REMOTE),
    ("db2 db3", JOIN),
    # Without TLS and tokens. One machine takes the backup, and the others skip it.
    ("db2", "due && backup"),
    ("db1 db3", "backup  # skipped"),
    ("db1", 'test "$(count remote:raftd)" = 1'),
    # With tokens, but without TLS on the client port.
    ("db1", "raftctl cert new cluster.pem && scp cluster.pem 10.0.0.2: && scp cluster.pem 10.0.0.3:"),
    (ALL, CLUSTER_TLS),
    (ALL, "healthy"),
    ("db1", TOKENS_IN_PLAIN_TEXT),
    # With TLS and tokens, and still one line.
    (ALL, """configure '{"http-cert": "auto"}'"""),
    ("db2", "due && backup"),
    ("db1 db3", "backup  # skipped"),
    ("db1", 'test "$(count remote:raftd)" = 3'),
    ("db3", OWN_CERTIFICATE),
    # The node of db1 stops. Its service can use the other nodes, and the timer of db2 takes over.
    ("db1", OWN_TOKEN),
    ("db2", TIMER),
    # Continuous backup with TLS and the operator token. db3 stands by, and then takes over.
    ("db2", FOLLOW + SHIPPED),
    ("db3", FOLLOW),
    ("db2", TAKEOVER),
]
"""The machines, and the commands for each of them."""
