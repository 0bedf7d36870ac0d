namespace Quorate.Compat.Tests.Startup;

/// <summary>Runs the commands printed for an etcd data directory, and checks that no write is lost.</summary>
public sealed class ConversionTests
{
    private const string Restore =
        "etcdctl snapshot save s.db; stop; rm -r default.etcd; etcdctl snapshot restore s.db --data-dir default.etcd";

    [TheoryNeeding(Needs.Etcd, Needs.Namespaces)]
    [InlineData("--data-dir 'my data'", ":", "Keep etcd running")]
    [InlineData("--name n1 --data-dir d --wal-dir fast", "stop KILL", "must replay it")]
    [InlineData("--name n1", "stop", "--skip-hash-check")]
    [InlineData("--data-dir default.etcd", Restore, "--skip-hash-check")]
    public async Task Printed_commands_keep_every_write(string flags, string ending, string advice)
    {
        // The long batch interval keeps the writes out of the database file until etcd stops cleanly.
        var output = await Sandbox.RunAsync($$"""
            dump() { etcdctl get '' --prefix -w fields | grep -v -e ID -e RaftTerm; }
            start etcd {{flags}} --backend-batch-interval 1h --heartbeat-interval 20 --election-timeout 100
            for key in a b a last; do etcdctl put $key value; done
            dump >before; {{ending}}
            {{Sandbox.Serve}} {{flags}} 2>advice || cat advice
            grep '^    ' advice >commands
            while read -r command; do sh -c "$command" </dev/null; [ -z "$pid" ] || stop; done <commands
            start {{Sandbox.Serve}} {{flags}}
            dump | diff before -; grep -q last before; ls */.etcd-member/snap/db; echo all converted
            """);

        Assert.True(output.Contains(advice) && output.Contains("all converted"), output);
    }

    // The members restart without --initial-cluster, with the partial list that they joined with, or with other
    // bootstrap flags that etcd ignores by then.
    [TheoryNeeding(Needs.Etcd, Needs.Namespaces)]
    [InlineData("")]
    [InlineData("--initial-cluster n$i=http://127.0.0.$i:2380 --snapshot-count 2")]
    [InlineData("--initial-cluster-token t$i --initial-advertise-peer-urls http://127.0.0.$i:1")]
    [Trait("Tier", "Nightly")]
    public async Task Printed_commands_keep_the_members_together(string later)
    {
        var output = await Sandbox.RunAsync($$"""
            flags() {
              echo --name n$i --listen-client-urls http://127.0.0.$i:2379 --advertise-client-urls http://127.0.0.$i:2379
              echo --listen-peer-urls http://127.0.0.$i:2380 --data-dir n$i.etcd {{later}}
              [ -z "$first" ] || echo $first --initial-advertise-peer-urls http://127.0.0.$i:2380
            }
            start_all() {
              for i in 1 2 3; do "$@" $(flags) >log$i 2>&1 & pid="$pid $!"; done
              for i in 1 2 3; do
                until etcdctl --endpoints 127.0.0.$i:2379 put key$i value >/dev/null 2>&1; do kill -0 $pid; done
              done
            }
            first="--initial-cluster n1=http://127.0.0.1:2380,n2=http://127.0.0.2:2380,n3=http://127.0.0.3:2380"
            first="$first --initial-cluster-token first"
            start_all etcd; stop; first=; start_all etcd; etcdctl put old value
            for i in 1 2 3; do {{Sandbox.Serve}} $(flags) 2>advice || grep '^    ' advice >commands$i; done
            sh -c "$(head -n 1 commands1)"; stop
            for i in 2 3; do cp n1.etcd/member/final-snapshot n$i.etcd/member; done
            for i in 1 2 3; do sh -c "$(tail -n 1 commands$i)"; done
            start_all {{Sandbox.Serve}}
            echo "members: $(etcdctl member list | grep -c ' started'), old: $(etcdctl get old --print-value-only)"
            """);

        Assert.True(output.Contains("members: 3, old: value"), output);
    }

    [TheoryNeeding(Needs.Etcd, Needs.Namespaces)]
    [InlineData("--data-dir n1.etcd --initial-cluster gone=http://127.0.0.2:2380")]
    [InlineData("--data-dir n1.etcd --initial-cluster n1=http://127.0.0.1:1 --initial-advertise-peer-urls http://a:2")]
    [InlineData("--discovery http://127.0.0.1:1/gone")]
    [InlineData("--discovery-srv gone.invalid")]
    public async Task Stale_bootstrap_flags_neither_block_a_conversion_nor_move_the_member(string stale)
    {
        var output = await Sandbox.RunAsync($$"""
            start etcd --name n1 --initial-advertise-peer-urls http://127.0.0.9:2380 \
              --initial-cluster n1=http://127.0.0.9:2380 --listen-peer-urls http://127.0.0.9:2380
            etcdctl put old value; stop
            set -- --name n1 --listen-peer-urls http://0.0.0.0:2380 {{stale}}
            {{Sandbox.Serve}} "$@" 2>advice || cat advice
            grep '^    ' advice >commands; sh -e commands; start {{Sandbox.Serve}} "$@"
            echo "peer:$(etcdctl member list | cut -d, -f4), old: $(etcdctl get old --print-value-only)"
            """);

        Assert.True(output.Contains("peer: http://127.0.0.9:2380, old: value"), output);
    }

    // The commands are printed before the change, when etcd's files cannot show it, whatever its version.
    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Members_come_from_the_running_etcd_in_a_snapshot_that_it_can_restore_too()
    {
        var output = await Sandbox.RunAsync($$"""
            start etcd --data-dir d; etcdctl put old value
            {{Sandbox.Serve}} --data-dir d 2>advice || grep '^    ' advice >commands
            etcdctl member update $(etcdctl member list | cut -d, -f1) --peer-urls http://127.0.0.9:2380
            sh -c "$(head -n 1 commands)"; stop
            etcdctl snapshot restore d/member/final-snapshot --data-dir back
            sh -c "$(tail -n 1 commands)"; start etcd --data-dir back
            echo "old: $(etcdctl get old --print-value-only)"
            """);

        Assert.Matches("(?s)Restored 1 keys.*--listen-peer-urls http://127.0.0.9:2380.*old: value", output);
    }

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Learner_stops_the_commands_until_the_operator_lists_the_members()
    {
        var output = await Sandbox.RunAsync($$"""
            exec 2>&1; start etcd --data-dir d; etcdctl put old value
            etcdctl member add late --learner --peer-urls http://127.0.0.2:2380
            {{Sandbox.Serve}} --data-dir d 2>advice || grep '^    ' advice >commands
            sh -c "$(head -n 1 commands)" || echo save stopped; stop
            sh -c "$(tail -n 1 commands)" || echo restore stopped
            MEMBERS=default=http://localhost:2380 sh -c "$(tail -n 1 commands)"
            """);

        Assert.Matches("(?s)has never started.*save stopped.*restore stopped.*Restored 1 keys", output);
    }

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Removed_member_does_not_become_a_cluster_of_its_own()
    {
        var output = await Sandbox.RunAsync($$"""
            list="--initial-cluster n1=http://127.0.0.1:2380,n2=http://127.0.0.2:2380"
            flags() {
              echo --name n$1 --listen-client-urls http://127.0.0.$1:2379 --advertise-client-urls http://127.0.0.$1:2379
              echo --listen-peer-urls http://127.0.0.$1:2380 --initial-advertise-peer-urls http://127.0.0.$1:2380 $list
            }
            etcd $(flags 2) --data-dir n2 >log2 2>&1 & removed=$!
            start etcd $(flags 1) --strict-reconfig-check=false; pid="$pid $removed"
            etcdctl member remove $(etcdctl member list | grep 127.0.0.2 | cut -d, -f1); wait $removed || :
            # The removed member may have been the leader.
            until etcdctl endpoint status | grep -q ', true, '; do sleep 0.1; done
            {{Sandbox.Serve}} $(flags 1) 2>advice || sh -c "$(grep -m 1 '^    ' advice)" 2>&1
            cp n1.etcd/member/final-snapshot n2/member
            {{Sandbox.Serve}} $(flags 2) --data-dir n2 2>advice || sh -c "$(tail -n 1 advice)" 2>&1 || ls n2
            """);

        Assert.Matches("'n2' is not a member of the saved cluster.*\nmember$", output);
    }

    [FactNeeding(Needs.Etcd, Needs.Namespaces)]
    public async Task Printed_commands_change_nothing_while_the_members_are_uncertain()
    {
        var output = await Sandbox.RunAsync($$"""
            start etcd --data-dir d --wal-dir fast
            etcdctl member add late --peer-urls http://127.0.0.2:2380; stop KILL
            {{Sandbox.Serve}} --data-dir d --wal-dir fast 2>advice || cat advice
            cp d/member/snap/db d/member/final-snapshot; find d fast >before
            sh -c "$(tail -n 1 advice)" 2>&1 || find d fast | diff before - && echo nothing changed
            """);

        Assert.Matches("(?s)Keep etcd running.*has no member list.*nothing changed", output);
    }
}
