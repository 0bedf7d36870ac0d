using System.Globalization;

namespace Quorate.TestKit;

/// <summary>The options of a script: <c>--name value</c>, or <c>--name</c> alone for a switch.</summary>
public class Arguments
{
    private readonly List<string> _left;
    private readonly List<string> _known = [];

    public Arguments(IEnumerable<string> arguments) => _left = [.. arguments];

    /// <summary>The options that have been read, with their defaults.</summary>
    public string Usage => string.Join('\n', _known.Select(option => $"  {option}"));

    public bool Switch(string name)
    {
        _known.Add(name);
        return _left.Remove(name);
    }

    public int Number(string name, int otherwise)
    {
        var text = Text(name, otherwise.ToString(CultureInfo.InvariantCulture));
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ArgumentException($"{name} takes a number, not '{text}'.");
    }

    public string Text(string name, string otherwise)
    {
        _known.Add($"{name} {(otherwise.Length > 0 ? otherwise : "...")}");
        return Take(name) ?? otherwise;
    }

    /// <summary>Returns the values of an option that may be given several times.</summary>
    public List<string> Texts(string name)
    {
        _known.Add($"{name} ... (repeatable)");
        List<string> values = [];
        while (Take(name) is { } value)
        {
            values.Add(value);
        }

        return values;
    }

    /// <summary>Rejects unrecognized arguments.</summary>
    public void RefuseOthers()
    {
        if (_left.Count > 0)
        {
            throw new ArgumentException($"unknown: {string.Join(' ', _left)}");
        }
    }

    private string? Take(string name)
    {
        var at = _left.IndexOf(name);
        if (at < 0)
        {
            return null;
        }

        if (at + 1 == _left.Count)
        {
            throw new ArgumentException($"{name} takes a value.");
        }

        var value = _left[at + 1];
        _left.RemoveRange(at, 2);
        return value;
    }
}
