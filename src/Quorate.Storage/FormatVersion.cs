namespace Quorate.Storage;

/// <summary>Rejects files in an unsupported format, with an error that names the versions.</summary>
internal static class FormatVersion
{
    /// <exception cref="IdentityException">The version is not supported.</exception>
    public static void Require(uint found, uint known, string path, string what)
    {
        if (found == known)
        {
            return;
        }

        var way = found > known
            ? "upgrade Quorate"
            : "the file is older than the rest of the data directory; restore the whole directory from a single copy";
        throw new IdentityException(
            path, $"{path} has {what} format {found}, but this version reads format {known}: {way}.");
    }
}
