using System.Globalization;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Which columns of a CSV file hold the keys and the values.</summary>
/// <param name="Key">A name, or a number from 1; null for the default.</param>
/// <param name="Value">Like <paramref name="Key"/>.</param>
/// <param name="HasHeader">Whether the first row names the columns.</param>
internal sealed record CsvColumns(string? Key = null, string? Value = null, bool HasHeader = true)
{
    /// <summary>Finds the columns, given the first row. The encoding is -1 if the file has no such column.</summary>
    /// <exception cref="InvalidDataException">A column is missing.</exception>
    public (int Key, int Value, int Encoding) Locate(List<string> first, CsvRows rows)
    {
        var names = HasHeader ? first.ConvertAll(name => name.Trim().ToLowerInvariant()) : [];
        if (!HasHeader && (Key ?? Value) is null && (first is [_] || first.Skip(2).Any(cell => cell is not "")))
        {
            throw rows.Error(
                "expected two columns; put quotes around a value that contains the separator, or choose columns with "
                + "--key-column and --value-column");
        }

        var key = Find(Key ?? (HasHeader ? "key" : "1"), "--key-column");
        var value = Find(Value ?? (HasHeader ? "value" : "2"), "--value-column");
        if (key == value)
        {
            throw rows.Error(
                "the keys and the values would be the same column; give --key-column and --value-column"
                + (HasHeader ? ", or add --no-header if this row holds data" : ""));
        }

        // In a file with other column names, "encoding" means something else.
        var isDump = HasHeader && (names[key], names[value]) is ("key", "value");
        return (key, value, isDump ? names.IndexOf("encoding") : -1);

        int Find(string column, string flag)
        {
            var name = column.Trim().ToLowerInvariant();
            return names.IndexOf(name) switch
            {
                >= 0 and var at when at == names.LastIndexOf(name) || (Key ?? Value) is null => at,
                >= 0 => throw rows.Error($"several columns are named \"{column}\"; give {flag} a number"),
                _ when int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                    && number >= 1 && number <= first.Count => number - 1,
                _ when (Key ?? Value) is null => throw rows.Error(
                    "expected XML, JSON, or CSV that starts with the header key,value; see --format, or --key-column, "
                    + "--value-column and --no-header for other CSV"),
                _ => throw rows.Error(
                    $"there is no column \"{column}\"; give {flag} {(HasHeader ? "a name from this line or " : "")}a "
                    + $"number from 1 to {first.Count}"),
            };
        }
    }
}
