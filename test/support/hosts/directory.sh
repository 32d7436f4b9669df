#!/bin/sh
# Runs on a machine: installs OpenLDAP and SSSD from the unpacked packages in /mnt/archives/sssd.
# The directory has dee in the group lab, eve in admins, and worker in workers.
set -eu
cd /mnt/archives/sssd
cp -an usr/. /usr/
# slapd needs the libraries of its own version, and the machine may have older ones.
for library in usr/lib/*/liblber-* usr/lib/*/libldap-*; do
  cp -a --remove-destination "$library" "/$library"
done
cp -an lib/*-linux-gnu /usr/lib/
ldconfig
mkdir -p /var/lib/sss/db /var/lib/sss/mc /var/lib/sss/pipes/private /var/lib/sss/pubconf \
  /var/log/sssd /var/lib/ldap /etc/sssd
sed -i -E 's/^(passwd|group):.*/\1: files sss/' /etc/nsswitch.conf

cat >/etc/slapd.conf <<END
$(printf "include $PWD/etc/ldap/schema/%s.schema\n" core cosine nis)
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
suffix dc=test
directory /var/lib/ldap
END
entry() { printf '%s\n' "$@" ''; }
group() {
  entry "dn: cn=$1,dc=test" "objectClass: posixGroup" "cn: $1" "gidNumber: $2" "memberUid: $3"
}
user() {
  entry "dn: uid=$1,dc=test" "objectClass: account" "objectClass: posixAccount" "uid: $1" \
    "cn: $1" "uidNumber: $2" "gidNumber: $3" "homeDirectory: /home/$1"
  install -d -o "$2" -g "$3" "/home/$1"
}
{
  entry "dn: dc=test" "objectClass: domain" "dc: test"
  group lab 31000 dee
  group workers 31001 worker
  group admins 31002 eve
  user dee 30000 31000
  user worker 30001 31001
  user eve 30002 31002
} | slapadd -f /etc/slapd.conf

install -m 600 /dev/null /etc/sssd/sssd.conf
cat >/etc/sssd/sssd.conf <<END
[sssd]
services = nss
domains = test
[nss]
# That cache would answer while SSSD is down.
memcache_timeout = 0
[domain/test]
id_provider = ldap
auth_provider = none
ldap_uri = ldap://127.0.0.1
ldap_search_base = dc=test
ldap_id_use_start_tls = false
END

# Neither starts at boot.
cat >/etc/systemd/system/slapd.service <<END
[Service]
Type=forking
ExecStart=/usr/sbin/slapd -f /etc/slapd.conf -h ldap://127.0.0.1
END
cat >/etc/systemd/system/sssd.service <<END
[Unit]
Requires=slapd.service
After=slapd.service
[Service]
Type=notify
ExecStart=/usr/sbin/sssd -i --logger=stderr
END
systemctl daemon-reload
systemctl start sssd
