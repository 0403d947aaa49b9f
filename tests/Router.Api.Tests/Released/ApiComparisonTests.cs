using Mesh.Testing.Released;

namespace Router.Api.Tests.Released;

/// <summary>Each case edits a small document. Single quotes stand for double ones.</summary>
public sealed class ApiComparisonTests
{
    private const string Sample = """
        {'paths':{'/ask':{'post':{
          'parameters':[{'name':'limit','in':'query','schema':{'type':'number'}}],
          'requestBody':{'content':{'application/json':{'schema':{'$ref':'#/components/schemas/Question'}}}},
          'responses':{'404':{},'200':{'content':{'application/json':{'schema':{'$ref':'#/components/schemas/Answer'}}}}}}}},
         'components':{'schemas':{
          'Question':{'required':['text'],'properties':{'text':{'type':['string','array']},'k':{'minimum':1,'maximum':16},'mix':{'enum':['sum','product']},
            'step':{'anyOf':[{'properties':{'op':{'enum':['add']}}},{'properties':{'op':{'enum':['drop']}}}]},
            'next':{'oneOf':[{'type':'null'},{'$ref':'#/components/schemas/Question'}]}}},
          'Answer':{'required':['id'],'properties':{'id':{'type':'string'},'state':{'enum':['done']},'parts':{'items':{'properties':{'score':{}}}}}}}}}
        """;

    [Theory]
    [InlineData("'/ask'", "'/other'", ": removed")]
    [InlineData("'post'", "'put'", ": removed")]
    [InlineData("'limit'", "'count'", " query parameter limit: removed")]
    [InlineData("'in':'query'", "'in':'query','required':true", " query parameter limit: became required")]
    [InlineData("'number'", "'integer'", " query parameter limit: type changed from number to integer")]
    [InlineData("'requestBody':{", "'requestBody':{'required':true,", " request: became required")]
    [InlineData("'k':", "'n':", " request .k: removed")]
    [InlineData("['text']", "['text','k']", " request .k: became required")]
    [InlineData("['string','array']", "'string'", " request .text: type changed from [string,array] to string")]
    [InlineData("'maximum':16", "'maximum':8", " request .k: maximum narrowed from 16 to 8")]
    [InlineData("'minimum':1", "'minimum':2", " request .k: minimum narrowed from 1 to 2")]
    [InlineData("'text':{", "'text':{'maxLength':9,", " request .text: maxLength narrowed from none to 9")]
    [InlineData("'sum',", "", " request .mix: value sum removed")]
    [InlineData("'drop'", "'keep'", " request .step: alternative drop removed")]
    [InlineData("{'type':'null'},", "", " request .next: alternative null removed")]
    [InlineData("'404':{},", "", " response 404: removed")]
    [InlineData("'score'", "'rank'", " response 200 .parts [] .score: removed")]
    [InlineData("['id']", "[]", " response 200 .id: may now be absent")]
    [InlineData("'id':{'type':'string'}", "'id':{'type':'integer'}", " response 200 .id: type changed from string to integer")]
    public void A_break_is_named(string released, string today, string message) => Assert.Equal([$"POST /ask{message}"], Breaks(released, today));

    [Theory]
    [InlineData("'paths':{", "'paths':{'/new':{'get':{}},")]
    [InlineData("'k':", "'new':{},'k':")]
    [InlineData("['text']", "[]")]
    [InlineData("'maximum':16", "'maximum':32")]
    [InlineData("'sum',", "'sum','max',")]
    [InlineData("'done'", "'done','failed'")]
    [InlineData("'404':{},", "'404':{},'409':{},")]
    [InlineData("Question", "Renamed")]
    public void Adding_and_widening_are_allowed(string released, string today) => Assert.Empty(Breaks(released, today));

    private static IEnumerable<string> Breaks(string released, string today)
    {
        Assert.Contains(released, Sample);
        return ApiSurface.Breaks(Sample.Replace('\'', '"'), Sample.Replace(released, today).Replace('\'', '"'));
    }
}
