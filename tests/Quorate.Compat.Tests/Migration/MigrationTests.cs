using System.Text.RegularExpressions;
using Quorate.Client;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Migration;

/// <summary>Data goes from real etcd to Quorate and back, by snapshot and by mirror.</summary>
public sealed class MigrationTests(LoneMembers pair) : IClassFixture<LoneMembers>
{
    private const string BothRead = """
        for file in etcd.db quorate.db; do
          theirs=$(etcdctl snapshot status $file | cut -d, -f1,2,4)
          diff <(echo "$theirs") <(quorate snapshot status $file | cut -d, -f1,2,4)
        done
        """;

    [FactNeeding(Needs.Etcd)]
    public async Task Commands_in_the_migration_guide_move_data_from_etcd_to_Quorate_and_back()
    {
        await using var etcd = Script.ClientOf(pair.EtcdUrls[0]);
        var lease = await FillWithHistoryAsync(etcd);
        var original = await HashAsync(etcd);
        var ports = Ports.TakeRow(4);

        await using var script = new Script(ReadPage(new Uri(pair.EtcdUrls[0]).Port, ports) + BothRead);
        await script.FinishAsync();

        await using var quorate = Script.ClientOf($"127.0.0.1:{ports}");
        await using var back = Script.ClientOf($"127.0.0.1:{ports + 2}");
        Assert.Equal(original.Hash, (await HashAsync(quorate, original.Revision)).Hash);
        Assert.Equal(await HashAsync(quorate), await HashAsync(back));
        Assert.Equal(original.Compacted, (await HashAsync(back)).Compacted);

        // Quorate and the etcd restored from its snapshot must still agree after further writes. The deletes also check
        // that etcd can modify the bbolt tree that Quorate wrote.
        foreach (var client in new[] { quorate, back })
        {
            await client.Lease.RevokeAsync(lease);
            Assert.Null((await client.Kv.GetAsync("leased")).First);
            await client.Kv.DeleteAsync(KeyRange.Prefix("page/"));
            await client.Kv.CompactAsync((await client.Kv.PutAsync("end", "")).Header.Revision, waitForSpace: true);
        }

        Assert.Equal(await HashAsync(quorate), await HashAsync(back));
    }

    [TheoryNeeding(Needs.Etcd)]
    [InlineData("etcdctl", true)]
    [InlineData("etcdctl", false)]
    [InlineData("quorate", true)]
    [InlineData("quorate", false)]
    [InlineData("quorate", true, "--standby")]
    [InlineData("quorate", false, "--standby")]
    public async Task Mirror_copies_keys_and_follows_changes(string tool, bool toEtcd, string mode = "")
    {
        var (from, to) = toEtcd ? (pair.QuorateUrls[0], pair.EtcdUrls[0]) : (pair.EtcdUrls[0], pair.QuorateUrls[0]);
        await using var source = Script.ClientOf(from);
        await using var destination = Script.ClientOf(to);
        var prefix = $"{tool}-{toEtcd}{mode}/";

        // For Quorate's make-mirror, write enough keys to need several range requests and more than one transaction.
        // Write fewer for etcdctl 3.4, which fails if it exceeds the transaction limit.
        await FillAsync(source, prefix, hundreds: tool == "quorate" ? 6 : 1, valueBytesMax: 100);
        await using var script = new Script($"{tool} make-mirror {to} --endpoints {from} --prefix {prefix} {mode} &");
        await script.AwaitAsync(IsMirroredAsync);

        await source.Kv.DeleteAsync(KeyRange.Between($"{prefix}0050", $"{prefix}0300"));
        await source.Kv.PutAsync($"{prefix}0001", "changed");
        await script.AwaitAsync(IsMirroredAsync);

        async Task<bool> IsMirroredAsync() => (await ReadAsync(source)).SequenceEqual(await ReadAsync(destination));

        async Task<IEnumerable<(Bytes, Bytes)>> ReadAsync(QuorateClient client) =>
            (await client.Kv.GetAsync(KeyRange.Prefix($"{prefix}0"))).KeyValues.Select(kv => (kv.Key, kv.Value));
    }

    private static string ReadPage(int etcdPort, int freePorts)
    {
        string[] others = ["12379", "12380", "22379", "22380"];
        var page = File.ReadAllText(Path.Combine(Checkout.Root, "docs/start/from-etcd.md"));
        var blocks = Regex.Matches(page, "(?<=```bash\n)[^`]*").Select(static block => block.Value);
        return Regex.Replace(string.Concat(blocks), @"(?<=127\.0\.0\.1:)\d+", port =>
            $"{(port.Value == "2379" ? etcdPort : freePorts + Array.IndexOf(others, port.Value))}");
    }

    private static async Task<(uint Hash, long Revision, long Compacted)> HashAsync(QuorateClient client, long at = 0)
    {
        var answer = await client.Maintenance.HashKvAsync(client.Endpoints[0], at);
        return (answer.Hash, answer.Header.Revision, answer.CompactRevision);
    }

    // Writes enough keys for a three-level bbolt tree, with deletes before, at and after the compacted revision.
    private static async Task<LeaseId> FillWithHistoryAsync(QuorateClient client)
    {
        await FillAsync(client, "page/", hundreds: 10, valueBytesMax: 3000);
        await client.Kv.DeleteAsync(KeyRange.Prefix("page/001"));
        await client.Kv.CompactAsync((await client.Kv.DeleteAsync("page/0500")).Header.Revision, waitForSpace: true);
        await FillAsync(client, "page/", hundreds: 1, valueBytesMax: 2);
        await client.Kv.PutAsync(new byte[] { 0, 0xff }, new byte[1 << 20]);
        var lease = (await client.Lease.GrantAsync(TimeSpan.FromHours(1))).Id;
        await client.Kv.PutAsync("leased", "1", new PutOptions { Lease = lease });
        await client.Kv.DeleteAsync(KeyRange.Prefix("page/07"));
        return lease;
    }

    private static async Task FillAsync(QuorateClient client, string prefix, int hundreds, int valueBytesMax)
    {
        var random = new Random(1);
        var puts = Enumerable.Range(0, 100 * hundreds).Select(i =>
            new Op.Put($"{prefix}{i:D4}", random.GetItems<byte>([0, 1, 0xff], random.Next(valueBytesMax))));
        foreach (var chunk in puts.Chunk(100))
        {
            await client.Kv.TxnAsync(new Txn { Then = chunk });
        }
    }
}
