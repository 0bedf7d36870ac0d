using System.Text.RegularExpressions;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Migration;

/// <summary>Encrypted backups go from Quorate to GnuPG and etcd, and back.</summary>
public sealed class GnuPgTests(LoneMembers pair) : IClassFixture<LoneMembers>
{
    // With these options, gpg neither needs an agent nor leaves one running.
    private const string Setup = """
        set -o pipefail
        export GNUPGHOME=$PWD/gnupg QUORATE_DIAL_TIMEOUT=1m
        mkdir -m 700 gnupg
        printf '%s\n' no-autostart no-symkey-cache 's2k-count 65536' > gnupg/gpg.conf
        """;

    [FactNeeding(Needs.Etcd, "gpg", "openssl", "sha256sum")]
    public async Task Commands_in_the_guide_give_a_file_that_etcd_restores_with_an_equal_hash()
    {
        await using var quorate = Script.ClientOf(pair.QuorateUrls[0]);
        await quorate.Kv.PutAsync("large", new byte[300_000]);
        var page = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/operations/backup-encryption.md"));
        var blocks = Regex.Matches(page, "(?<=```sh\n)[^`]*").Select(static block => block.Value);
        var (client, peer) = ($"http://{Ports.TakeAddress()}", $"http://{Ports.TakeAddress()}");

        await using var script = new Script($"""
            {Setup}
            {string.Concat(blocks).Replace("10.0.0.1:2379", pair.QuorateUrls[0])}
            ETCDCTL_API=3 etcdctl snapshot restore manual.db --data-dir etcd \
              --initial-cluster default={peer} --initial-advertise-peer-urls {peer}
            etcd --data-dir etcd --listen-client-urls {client} --advertise-client-urls {client} \
              --listen-peer-urls {peer} &
            """);
        await script.FinishAsync();

        await using var etcd = Script.ClientOf(client);
        Assert.NotNull((await etcd.Kv.GetAsync("large")).First);
        Assert.Equal(
            (await quorate.Maintenance.HashKvAsync(quorate.Endpoints[0])).Hash,
            (await etcd.Maintenance.HashKvAsync(etcd.Endpoints[0])).Hash);
        var keyId = Regex.Match(script.Output, "^[0-9a-f]{8}$", RegexOptions.Multiline).Value;
        Assert.Contains($"Encrypted with the key {keyId}\n", script.Output);
    }

    [TheoryNeeding(Needs.Etcd, "gpg", "gunzip")]
    [InlineData(@"%032d")]
    [InlineData(@"%01024d\n")]
    [InlineData(@"%032d\nsecond line\r\n")]
    [InlineData(@"with spaces ""#$\\ %032d\n")]
    public async Task Both_programs_read_the_same_key_from_a_file(string format)
    {
        await using var script = new Script($"""
            {Setup}
            printf '{format}' 7 > key
            export QUORATE_BACKUP_KEY_FILE=key
            quorate snapshot save x.db.gz.gpg --endpoints {pair.QuorateUrls[0]}
            gpg --batch --passphrase-file key --decrypt x.db.gz.gpg | gunzip > x.db
            gpg --batch --passphrase-file key --rfc4880 --symmetric < x.db | quorate snapshot status -
            quorate snapshot save - --endpoints {pair.QuorateUrls[0]} | gpg --batch --passphrase-file key -d > piped.db
            quorate snapshot status piped.db
            """);

        await script.FinishAsync();
    }
}
