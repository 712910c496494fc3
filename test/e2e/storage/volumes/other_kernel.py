"""Inside other_kernel.sh, and nowhere else: ext4 that grows while mounted, project quotas, a real NFS server and iSCSI target."""
from disks import *
from lib import check, done, glob, sh, subprocess

assert os.path.exists("/dev/ubda"), "this changes the machine: see other_kernel.sh"
TARGET = "iqn.2001-04.example:disks"


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


shell("ip link set lo up; ip link add eth0 type veth; ip addr add %s/24 dev eth0; ip link set eth0 up" % lib.IP)
s = Machine("--default-local-storage-path", "/mnt/storage", net=False)  # iSCSI works only in the first network namespace

for name, make in ("file", None), ("ext4", "mkfs.ext4 -q -O quota,project"), ("xfs", "mkfs.xfs -q"):
    if make:
        shell("truncate -s 400M /mnt/{0}; {1} /mnt/{0}; mount -o loop,prjquota /mnt/{0} /mnt/storage".format(name, make))
    s.claim(name, "16Mi")
    s.pod(name, of_claim(name))
    fits = lambda: s.run(name, "fallocate -l 30000000 /v/big && echo fits") == "fits"
    check(not fits(), name + ": the size holds")
    check(bool(glob.glob("/mnt/storage/*.img")) == (make is None), name + ": by a quota where there are any")
    s.patch(CLAIMS + name, {"spec": {"resources": {"requests": {"storage": "200Mi"}}}})
    until("growth", lambda: s.must("GET", CLAIMS + name)["status"]["capacity"]["storage"] == "200Mi")
    check(fits(), name + ": it grows under its pod")
    s.delete(PODS + name, CLAIMS + name)
    comes(name + ": it is deleted", lambda: not glob.glob("/mnt/storage/pvc-*"))

shell("""mkdir -p /mnt/export /var/lib/nfs/v4recovery; touch /var/lib/nfs/etab /etc/exports; mount -t nfsd nfsd /proc/fs/nfsd
         exportfs -o rw,fsid=0,no_root_squash 127.0.0.1:/mnt/export; rpc.mountd -N 2 -N 3
         rpc.nfsd -N 3 --grace-time 10 --lease-time 10 2""")
s.pod("nfs", {"nfs": {"server": "127.0.0.1", "path": "/"}}, {"subPath": "part"})
s.run("nfs", "echo far >/v/note")
s.delete(PODS + "nfs")
check(open("/mnt/export/part/note").read() == "far\n" and not s.mounted(), "NFS: the file is the server's, and outlives its pod")

shell("echo InitiatorName=iqn.2001-04.example:node >/etc/iscsi/initiatorname.iscsi; mkdir -p /run/lock; iscsid; tgtd; truncate -s 32M /mnt/lun")
until("the target", lambda: sh("tgtadm", "-m", "target", "-o", "new", "-t", "1", "-T", TARGET, check=False).returncode == 0)
shell("""tgtadm -m logicalunit -o new -t 1 -l 1 -b /mnt/lun; tgtadm -m target -o bind -t 1 -I ALL
         tgtadm -m account -o new -u shop -p long-secret; tgtadm -m account -o bind -t 1 -u shop""")
s.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "chap"}, "stringData": {
    "node.session.auth.username": "shop", "node.session.auth.password": "long-secret"}})
disk = {"targetPortal": "127.0.0.1", "iqn": TARGET, "lun": 1}
s.pod("stranger", {"iscsi": disk})
comes("iSCSI: not without the secret", lambda: s.told("stranger", "FailedMount", "authorization"))
s.delete(PODS + "stranger")
disk.update(chapAuthSession=True, secretRef={"name": "chap"})
for count, more in enumerate([{}, {"targetPortal": "localhost", "initiatorName": "iqn.2001-04.example:own"}], 1):
    s.pod("iscsi", {"iscsi": dict(disk, **more)})
    check(s.run("iscsi", "echo row >>/v/rows; wc -l </v/rows") == str(count), "iSCSI: the disk has its rows %s" % more)
    s.delete(PODS + "iscsi")
    check(not os.listdir("/sys/class/iscsi_session"), "iSCSI: the session ends with the pod")
s.pod("iscsi", {"iscsi": disk})
s.run("iscsi", "true")
with open(s.mounted()[0].split()[4] + "/rows"):
    s.must("DELETE", PODS + "iscsi?gracePeriodSeconds=1")
    comes("iSCSI: an open file on the host is reported", lambda: s.told("iscsi", "FailedUnMount", "is still in use"))
    check(not s.gone(PODS + "iscsi"), "iSCSI: and keeps the pod, so that no other node mounts the disk")
comes("iSCSI: the pod goes once the file is closed", lambda: s.gone(PODS + "iscsi"))
done()
