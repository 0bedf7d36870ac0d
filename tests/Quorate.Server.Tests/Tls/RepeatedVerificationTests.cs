using Microsoft.Extensions.Logging.Abstractions;
using Shared;

namespace Quorate.Server.Tests.Tls;

/// <summary>A certificate that has been accepted is checked as strictly the next time.</summary>
public sealed class RepeatedVerificationTests : IDisposable
{
    private static readonly string[] AsClient = [TestCertificates.ClientAuth];

    private readonly TestCertificates _ca = new();
    private readonly SettableClock _clock = new();
    private readonly CertificateVerifier _verifier;

    public RepeatedVerificationTests() =>
        _verifier = new(TlsRole.Client, TlsEnd.Options(null, _ca), NullLogger.Instance, _clock);

    public void Dispose() => _ca.Dispose();

    [Theory]
    [InlineData(20, TlsFailure.Expired)]
    [InlineData(-20, TlsFailure.NotYetValid)]
    public void It_is_rejected_outside_its_validity_period(int seconds, string reason)
    {
        var (from, until) = (_clock.Now.AddSeconds(-10), _clock.Now.AddSeconds(10));
        var client = Presented(_ca.Issue("client", AsClient, [], from, until));
        Assert.Null(_verifier.CheckClient(client, AsClient));

        _clock.Now = _clock.Now.AddSeconds(seconds);

        Assert.Equal(reason, _verifier.CheckClient(client, AsClient)?.Reason);
    }

    [Fact]
    public void It_is_rejected_once_its_CA_is_replaced()
    {
        using var other = new TestCertificates("Other CA");
        var client = Presented(_ca.Client());
        Assert.Null(_verifier.CheckClient(client, AsClient));

        File.Copy(other.CaFile, _ca.CaFile, overwrite: true);
        _verifier.Refresh();

        Assert.Equal(TlsFailure.UnknownCa, _verifier.CheckClient(client, AsClient)?.Reason);
    }

    [Fact]
    public void It_is_rejected_for_another_usage_and_without_its_intermediate()
    {
        using var intermediate = _ca.Intermediate();
        var client = Presented(intermediate.Client());
        Assert.Null(_verifier.CheckClient(client, AsClient));

        Assert.Equal(TlsFailure.KeyUsage, _verifier.CheckClient(client, [TestCertificates.ServerAuth])?.Reason);
        Assert.Equal(TlsFailure.UnknownCa, _verifier.CheckClient(client with { Intermediates = [] }, AsClient)?.Reason);
    }

    private static PresentedCertificate Presented(TestCertificate issued) =>
        new(issued.Certificate, [.. issued.Intermediates]);

    private sealed class SettableClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
