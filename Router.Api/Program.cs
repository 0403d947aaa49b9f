using Router.Api;

return args switch
{
    ["keys", .. var words] => RouterProgram.ManageKeys(words, Console.Out, Console.Error),
    [RouterProgram.TrialCommand, var file] => RouterProgram.TryTokenizer(file),
    [RouterProgram.ConvertCommand, var pixels] => RouterProgram.ConvertImage(pixels),
    _ => await RouterProgram.Service.RunAsync(args),
};
