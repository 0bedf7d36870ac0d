using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The keys that an export writes to a file or a directory.</summary>
/// <param name="Prefix">Their prefix.</param>
/// <param name="Rules">The exclusions.</param>
/// <param name="Point">The point in history to read at; null for now.</param>
/// <param name="SkipsLeased">Whether keys with a lease are left out.</param>
internal sealed record ExportedKeys(byte[] Prefix, Mvcc.EditRules Rules, HistoryPoint? Point, bool SkipsLeased)
{
    public KeyRange Range => KeyRange.Prefix(Prefix);

    /// <summary>Warns about exported keys whose leases the output does not record.</summary>
    public static void WarnOfLeased(CliContext context, long count, Bytes example)
    {
        if (count > 0 && !context.ErrorsAreJson)
        {
            context.Error.WriteLine(
                $"warning: an import would store {Plural.Of(count, "leased key")} permanently, such as "
                + $"{ImportSource.Quote(example.Span)}; add --skip-leased to leave out locks and registrations");
        }
    }

    public bool Selects(KeyValue pair) => Rules.Selects(pair.Key.Span) && !(SkipsLeased && pair.Lease != LeaseId.None);
}
