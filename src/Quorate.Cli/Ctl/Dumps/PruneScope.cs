using Quorate.Cli.Errors;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Where <c>--prune</c> deletes. It keeps <c>--prefix app</c> from deleting <c>app-billing/</c>.</summary>
/// <param name="Prefix">The prefix of the keys that may be deleted.</param>
/// <param name="IsAmbiguous">Whether the prefix may also match the keys of a neighbor.</param>
internal sealed record PruneScope(byte[] Prefix, bool IsAmbiguous)
{
    public KeyRange Keys => KeyRange.Prefix(Prefix);

    /// <summary>A prefix that ends in a name means that folder, if all keys of the file are in it.</summary>
    public static PruneScope Of(byte[] prefix, IReadOnlyList<ImportKey> keys, bool isConfirmed)
    {
        if (prefix is [] or [.., (byte)'/' or (byte)':'])
        {
            return new(prefix, IsAmbiguous: false);
        }

        byte[][] folders = [[.. prefix, (byte)'/'], [.. prefix, (byte)':']];
        return Array.Find(folders, folder => keys.All(one => one.Key.AsSpan().StartsWith(folder))) is { } found
            ? new(found, IsAmbiguous: false)
            : new(prefix, IsAmbiguous: FolderPrefix.IsInName(prefix[^1]) && !isConfirmed);
    }

    /// <exception cref="CommandException">The plan deletes a key that may belong to a neighbor.</exception>
    public void Validate(ImportPlan plan)
    {
        if (IsAmbiguous && plan.Changes.FirstOrDefault(change => change.New is null).Key is { } key)
        {
            throw new CommandException(
                $"--prefix {ImportSource.Quote(Prefix)} matches every key that starts with that text, so --prune would "
                + $"delete {ImportSource.Quote(key)}; end the prefix with a separator such as \"/\", or, if you mean "
                + "all those keys, review them with --all --dry-run");
        }
    }
}
