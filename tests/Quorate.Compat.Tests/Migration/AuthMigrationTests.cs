namespace Quorate.Compat.Tests.Migration;

/// <summary>Users and roles move from real etcd to Quorate and back in snapshots.</summary>
public sealed class AuthMigrationTests
{
    // Each server is identified by its client port, and listens for peers on the next one.
    private const string Commands = """
        export ETCDCTL_COMMAND_TIMEOUT=2m
        client() { echo "http://127.0.0.1:$1"; }
        peer() { echo "http://127.0.0.1:$(($1 + 1))"; }
        ctl() { etcdctl --endpoints "$(client "$1")" "${@:2}"; }
        member() {
          echo --name m --data-dir "$1" --initial-cluster "m=$(peer "$1")" --initial-advertise-peer-urls "$(peer "$1")"
        }
        server() {
          member "$1"
          echo --listen-peer-urls "$(peer "$1")" --heartbeat-interval 20 --election-timeout 200 --bcrypt-cost 4
          echo --listen-client-urls "$(client "$1")" --advertise-client-urls "$(client "$1")"
        }
        fails() { ! ctl "${@:2}" >out 2>&1 && grep "$1" out || { cat out; false; }; }
        describe() {
          for words in 'user list' 'role list' 'user get alice' 'role get app'; do ctl "$1" --user root:r $words; done
        }
        check() {
          until ctl "$1" --user alice:secret put app/key value; do sleep 0.1; done
          fails 'user name is empty' "$1" get app/key
          fails 'permission denied' "$1" --user alice:secret put shared value
          fails 'invalid user ID or password' "$1" --user alice:wrong get app/key
          fails 'no password user' "$1" --user service:any get app/key
          describe "$1" | diff expected -
        }

        etcd $(server $first) --unsafe-no-fsync &
        until ctl $first put shared value; do sleep 0.1; done
        ctl $first user add root:r
        ctl $first user add alice:secret
        ctl $first user add service --no-password
        ctl $first role add app
        ctl $first role grant-permission app read shared
        ctl $first role grant-permission app readwrite app/ --prefix
        ctl $first user grant-role alice app
        ctl $first auth enable
        describe $first >expected

        ctl $first --user root:r snapshot save etcd.db
        quorate snapshot restore etcd.db $(member $ours) --json |
          grep '"users":3,"roles":2,"authenticationEnabled":true,"authenticationDropped":false'
        quorate serve $(server $ours) &
        check $ours

        ctl $ours --user root:r snapshot save quorate.db
        etcdctl snapshot restore quorate.db $(member $back)
        etcd $(server $back) --unsafe-no-fsync &
        check $back
        """;

    [FactNeeding(Needs.Etcd)]
    public async Task Logins_and_permissions_work_after_a_restore_in_either_direction()
    {
        var ports = Ports.TakeRow(6);

        await using var script = new Script($"first={ports} ours={ports + 2} back={ports + 4}\n{Commands}");

        await script.FinishAsync();
    }
}
