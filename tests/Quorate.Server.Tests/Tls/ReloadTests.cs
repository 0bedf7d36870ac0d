namespace Quorate.Server.Tests.Tls;

/// <summary>Files that change while a node runs.</summary>
public sealed class ReloadTests : IDisposable
{
    private readonly TestCertificates _ca = new();

    public void Dispose() => _ca.Dispose();

    [Fact]
    public async Task No_handshake_fails_while_a_certificate_and_its_key_are_replaced()
    {
        var (old, next) = (_ca.Node("old"), _ca.Node("new"));
        var server = new TlsEnd(TlsEnd.Options(old));
        var expectsOld = new TlsEnd(TlsEnd.Options(null, _ca) with { AllowedCommonNames = ["old"] });
        var expectsNew = new TlsEnd(TlsEnd.Options(null, _ca) with { AllowedCommonNames = ["new"] });
        Action[] steps =
        [
            () => File.Delete(old.CertFile),
            () => File.WriteAllText(old.CertFile, File.ReadAllText(next.CertFile)[..100]),
            () => File.Copy(next.CertFile, old.CertFile, overwrite: true),
        ];

        foreach (var step in steps)
        {
            step();
            Assert.Equal((null, null), await server.AcceptAsync(expectsOld));
            Assert.Equal((null, null), await server.AcceptAsync(expectsOld));
        }

        File.Move(next.KeyFile, old.KeyFile, overwrite: true);

        Assert.Equal((null, null), await server.AcceptAsync(expectsNew));
        Assert.Equal(
            ["Cannot", "Cannot", "Cannot", "Reloaded"], server.Log.Lines.Select(static line => line.Split(' ')[0]));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Swapped_symbolic_link_reloads_the_CA_bundle()
    {
        // This test runs only on Unix, because creating symbolic links needs a privilege on Windows.
        using var other = new TestCertificates("Other CA");
        var (data, bundle) = (Path.Join(_ca.Directory, "..data"), Path.Join(_ca.Directory, "ca.crt"));
        Mount("v1", _ca.CaFile);
        File.CreateSymbolicLink(bundle, "..data/ca.crt");
        var server = new TlsEnd(TlsEnd.Options(_ca.Node()) with { TrustedCaFile = bundle });
        var client = new TlsEnd(TlsEnd.Options(other.Client(), _ca));
        var (before, _) = await server.AcceptAsync(client);

        Mount("v2", other.CaFile);

        Assert.Equal((TlsFailure.UnknownCa, null), (before?.Reason, (await server.AcceptAsync(client)).Server));

        void Mount(string version, string file)
        {
            var copy = Path.Join(Directory.CreateDirectory(Path.Join(_ca.Directory, version)).FullName, "ca.crt");
            File.Copy(file, copy);
            File.SetLastWriteTimeUtc(copy, DateTime.UnixEpoch);
            File.Delete(data);
            Directory.CreateSymbolicLink(data, version);
        }
    }

    [Fact]
    public async Task Revoked_certificate_stays_rejected_while_the_CRL_file_is_unreadable()
    {
        var (certificate, list) = (_ca.Client(), _ca.Revoke());
        var server = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca) with { CrlFile = list });
        var client = new TlsEnd(TlsEnd.Options(certificate, _ca));
        Assert.Null((await server.AcceptAsync(client)).Server);

        File.Move(_ca.Revoke(certificate.Certificate), list, overwrite: true);
        var (revoked, _) = await server.AcceptAsync(client);
        File.WriteAllText(list, "");
        var (stillRevoked, _) = await server.AcceptAsync(client);

        Assert.Equal((TlsFailure.Revoked, TlsFailure.Revoked), (revoked?.Reason, stillRevoked?.Reason));
    }

    [Theory]
    [InlineData(-300, 31, null)]
    [InlineData(-300, 29, "expires at 1970-01-30T00:00:00Z")]
    [InlineData(-7, 3, null)]
    [InlineData(-9, 1, "expires at")]
    [InlineData(-9, -1, "expired at")]
    [InlineData(1, 100, "is not valid until")]
    public void Certificate_that_is_close_to_expiry_causes_a_warning(int fromDay, int untilDay, string? expected)
    {
        var now = DateTimeOffset.UnixEpoch;

        var warning = new CertificateExpiry("--cert-file", "CN=a", now.AddDays(fromDay), now.AddDays(untilDay))
            .Warning(now);

        Assert.Equal(expected is null, warning is null);
        Assert.Contains(expected ?? "", warning ?? "", StringComparison.Ordinal);
    }
}
