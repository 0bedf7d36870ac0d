using System.Globalization;
using System.Net;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Certs;

/// <summary>Prints a table of the certificates and their status, followed by the commands to run next.</summary>
internal sealed class CertificateReport(CliContext context, CertificateDirectory directory)
{
    private const int ClientPort = 2379;
    private const int PortStep = 10;
    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(30);
    private static readonly TableColumn[] Columns = [new("certificate"), new("status"), new("expires"), new("for")];

    public void Print(IReadOnlyList<IssuedCertificate> certificates)
    {
        TablePrinter.Print(context, Columns, [.. certificates.Select(RowOf)], isWide: true);
        var created = certificates.Where(one => one.Action == CertificateAction.Created).ToArray();
        var subjects = created.Select(one => one.Subject).OfType<CertificateSubject>().ToArray();
        var isNewCluster = certificates.All(one => one.Action == CertificateAction.Created);
        if (subjects.Length > 0)
        {
            Paragraph(
                "Each private key is beside its certificate, in a .key file. Give a node or client only its own two "
                + $"files and ca.crt.\nKeep {directory.KeyFile(CertificateDirectory.AuthorityStem)} secret: it can "
                + "sign a certificate for any node or user.");
        }

        var nodes = subjects.Where(subject => subject.IsNode).ToArray();
        var endpoint = isNewCluster && nodes.Length > 0 ? PrintBootstrap(nodes) : PrintNodeFlags(nodes);
        foreach (var client in subjects.Where(subject => !subject.IsNode))
        {
            Paragraph($"Connect as {client.Name}:");
            PrintCommand([["status", "--endpoints", endpoint], TlsFlags.OfClient(directory, client.Name)]);
        }

        if (certificates.Any(one => one.Action == CertificateAction.Renewed))
        {
            Paragraph(
                "The keys are unchanged. Copy each renewed .crt file over the old one; a running node reloads it.");
        }
        else if (created.Length == 0)
        {
            Paragraph("Nothing was changed. Add certificates with --node or --client, or renew them with --renew.");
        }
    }

    public void PrintRevoked(IReadOnlyList<string> files, IReadOnlyList<CertificateSubject> retired)
    {
        var list = directory.RevocationFile;
        context.Out.WriteLine(TerminalText.EscapeLines(
            files.Count == 0 ? "No certificate was added to the list." : $"Revoked {string.Join(", ", files)}."));
        Paragraph($"Copy {list} to every node. A node reloads it if it was started with these flags:");
        PrintLines([Join(["--client-crl-file", list, "--peer-crl-file", list])], indent: "  ");
        if (files.Count > 0)
        {
            Paragraph("Open connections stay open. To close them, restart the members one at a time.");
        }

        foreach (var subject in retired)
        {
            Paragraph(
                $"The files of {subject.Name} now end in {CertificateRevoker.Suffix}. To issue a new key and "
                + $"certificate, run `{context.Called} cert` with {(subject.IsNode ? "--node" : "--client")} again.");
        }
    }

    private TableRow RowOf(IssuedCertificate certificate)
    {
        var left = certificate.Expiry - context.Time.GetUtcNow();
        var status = certificate.Action switch
        {
            CertificateAction.Created => "created",
            CertificateAction.Renewed => "renewed",
            _ => left <= TimeSpan.Zero ? "expired" : left < ExpiryWarning ? "expiring" : "valid",
        };
        var purpose = certificate.Subject switch
        {
            null => "certificate authority",
            { IsNode: true } node => $"node {node.Name} at {string.Join(", ", ShownHosts(node))}",
            var client => $"user {client.Name}",
        };
        return new TableRow(
            directory.CertificateFile(certificate.Subject?.FileStem ?? CertificateDirectory.AuthorityStem),
            status,
            certificate.Expiry.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm'Z'", CultureInfo.InvariantCulture),
            purpose)
        {
            Style = status is "expired" or "expiring" ? LineStyle.Bad : LineStyle.Plain,
        };
    }

    // Prints the command that starts each node, and returns the first node's client URL. Nodes on the same host get
    // different ports.
    private string PrintBootstrap(CertificateSubject[] nodes)
    {
        var hosts = nodes.Select(HostOf).ToArray();
        var ports = hosts.Select((host, i) => ClientPort + (PortStep * hosts[..i].Count(host.Equals))).ToArray();
        var cluster = string.Join(',', nodes.Select((node, i) => $"{node.Name}={Url(hosts[i], ports[i] + 1)}"));
        Paragraph(
            "These commands bootstrap a new, empty cluster. If yours already exists, keep its members' settings and "
            + "see docs/operations/tls.md.");
        foreach (var (i, node) in nodes.Index())
        {
            var (host, port) = (hosts[i], ports[i]);
            var bound = IPAddress.TryParse(host, out _) ? host : IPAddress.Any.ToString();
            Paragraph($"Start {node.Name}:");
            PrintCommand(
            [
                ["serve", "--name", node.Name, "--data-dir", $"{node.Name}.data"],
                ["--listen-client-urls", Url(bound, port), "--advertise-client-urls", Url(host, port)],
                ["--listen-peer-urls", Url(bound, port + 1), "--initial-advertise-peer-urls", Url(host, port + 1)],
                ["--initial-cluster", cluster],
                .. TlsFlags.OfNode(directory, node.Name),
            ]);
        }

        return Url(hosts[0], ports[0]);
    }

    // Prints each node's TLS flags, and returns a client URL of the first node in the certificate directory. The URL
    // has the default port, because the ports of a running cluster are not known here.
    private string PrintNodeFlags(CertificateSubject[] nodes)
    {
        foreach (var node in nodes)
        {
            Paragraph($"Give {node.Name} https URLs and these flags of `{context.Called} serve`:");
            PrintLines(TlsFlags.OfNode(directory, node.Name).Select(Join), indent: "  ");
        }

        var first = directory.List().FirstOrDefault(subject => subject.IsNode);
        using var certificate = first is null ? null : directory.ReadCertificate(first.FileStem);
        var hosts = certificate is null ? [] : CertificateAuthority.HostsOf(certificate);
        return Url(HostOf(CertificateSubject.Node(first?.Name ?? "", hosts)), ClientPort);
    }

    private static IEnumerable<string> ShownHosts(CertificateSubject node) =>
        node.Hosts.Except(CertificateSubject.Loopback).DefaultIfEmpty("localhost");

    private static string HostOf(CertificateSubject node) => node.Hosts.Except(CertificateSubject.Loopback)
        .Select(host => host.Replace("*", node.Name, StringComparison.Ordinal))
        .FirstOrDefault(IPAddress.Loopback.ToString());

    private static string Url(string host, int port) => $"https://{(host.Contains(':') ? $"[{host}]" : host)}:{port}";

    private static string Join(string[] words) => string.Join(' ', words.Select(ShellLine.Quoted));

    private void PrintCommand(IReadOnlyList<string[]> groups) =>
        PrintLines(groups.Skip(1).Select(Join).Prepend(ShellLine.Of(context.Called, groups[0])), indent: "    ");

    // Prints a command on one line on Windows, whose shells use different line continuation characters.
    private void PrintLines(IEnumerable<string> lines, string indent) =>
        context.Out.WriteLine($"  {string.Join(OperatingSystem.IsWindows() ? " " : $" \\\n{indent}", lines)}");

    private void Paragraph(string text)
    {
        context.Out.WriteLine();
        context.Out.WriteLine(TerminalText.EscapeLines(text));
    }
}
